import { formatDuration } from '@drover/protocol/summary'
import type { Io } from '../io.ts'
import { overrideIo } from '../override-io.ts'
import { sanitizeLine } from '../sanitize-text.ts'

/** Prints the stages of a long command, and repeats the current one whenever the output has been silent. */
export type Progress = {
  /** Output through this counts as progress. */
  readonly io: Io
  readonly print: (line: string) => void
  /** Begins a stage. `detail` is added when the stage is repeated. */
  readonly stage: (text: string, detail?: () => string) => void
  /** Stops repeating until the next stage or `resume`, because something else uses the terminal. */
  readonly pause: () => void
  readonly resume: () => void
  readonly stop: () => void
}

/** A stage is repeated after a quarter of the time that it has taken so far, within these limits. */
const SILENCE_MS = { min: 3500, max: 15_000 } as const
const CHECK_INTERVAL_MS = 250

export const createProgress = (base: Io): Progress => {
  let printedAt = base.now()
  let current = { text: '', detail: (): string => '', since: printedAt }
  let isPaused = true
  const tracked = (write: Io['out']) => (text: string) => {
    printedAt = base.now()
    write(text)
  }
  const io = overrideIo(base, {
    out: tracked(base.out),
    err: tracked(base.err),
    // The stages print text, also with -o json: the recovery key must be seen at once.
    json: undefined,
    isTerminal: base.isTerminal && base.json === undefined,
  })
  const print = (line: string): void => io.out(`${sanitizeLine(line)}\n`)
  const timer = setInterval(() => {
    const silenceMs = Math.min(SILENCE_MS.max, Math.max(SILENCE_MS.min, (base.now() - current.since) / 4))
    if (isPaused || base.now() - printedAt < silenceMs) return
    const parts = [formatDuration(base.now() - current.since), current.detail()]
    print(`  ${current.text}: ${parts.filter((part) => part !== '').join(', ')} …`)
  }, CHECK_INTERVAL_MS)
  const resume = (): void => {
    isPaused = false
    printedAt = base.now()
  }
  return {
    io,
    print,
    stage: (text, detail = () => '') => {
      current = { text, detail, since: base.now() }
      isPaused = false
      print(`${text} …`)
    },
    pause: () => void (isPaused = true),
    resume,
    stop: () => clearInterval(timer),
  }
}
