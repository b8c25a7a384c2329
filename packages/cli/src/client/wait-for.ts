import { pacedMs } from '@drover/protocol'
import { formatDuration } from '@drover/protocol/summary'
import { CliError, OutageError } from '../cli-error.ts'
import type { Io } from '../io.ts'
import { sanitizeLine } from '../sanitize-text.ts'

const INTERVAL_MS = 1000
/** A slow coordinator is polled less often, but a display mustn't stand still for long. */
const MAX_PAUSE_MS = 3000
const HEARTBEAT_MS = 30_000
/** Long enough for an upgrade of the coordinator, or a reboot of its host. */
export const MAX_OUTAGE_MS = 600_000

/** What a poll returns while the work goes on. `progress` is printed whenever it changes. */
export class Pending {
  readonly progress: string | undefined
  constructor(progress?: string) {
    this.progress = progress
  }
}

type Wait<T> = {
  /** Completes "waiting for …". */
  readonly what: string
  /** It must be safe to repeat, also after it has failed halfway. */
  readonly poll: () => Promise<T | Pending>
  readonly intervalMs?: number
  readonly limitMs?: number
  /** Gives the result at the time limit, or the error to throw. */
  readonly onTimeout?: () => NoInfer<T> | CliError
  readonly maxOutageMs?: number
  /** Is called for each poll without an answer, and replaces the notice about the outage. */
  readonly onOutage?: (error: OutageError) => void
  /** The caller shows by itself that the wait goes on. */
  readonly hasDisplay?: boolean
}

type WaitIo = Pick<Io, 'err' | 'now' | 'sleep'>

/** Returns a function that prints what is new after a poll, or after a silence that the wait goes on. */
const createReporter = <T>(
  io: WaitIo,
  { what, limitMs, onOutage, hasDisplay = false }: Wait<T>,
): ((state: Pending | OutageError) => void) => {
  const began = io.now()
  const limit = limitMs === undefined ? '' : `, of at most ${formatDuration(limitMs)}`
  let shown: string | undefined
  let shownAt = began
  const print = (line: string): void => {
    io.err(`${sanitizeLine(line)}\n`)
    shownAt = io.now()
  }
  return (state) => {
    if (state instanceof OutageError) onOutage?.(state)
    const news =
      state instanceof Pending ? state.progress : onOutage ? undefined : `${state.message}; retrying`
    if (news !== undefined && news !== shown) print(news)
    else if (!hasDisplay && io.now() - shownAt >= HEARTBEAT_MS)
      print(`  still waiting for ${what} after ${formatDuration(io.now() - began)}${limit}`)
    shown = news
  }
}

const giveUpError = (what: string, waitedMs: number, state: Pending | OutageError): CliError => {
  const message = `gave up waiting for ${what} after ${formatDuration(waitedMs)}`
  return state instanceof Pending
    ? new CliError(1, message)
    : new CliError(1, `${message}: ${state.message}`, { remedy: state.remedy })
}

const asOutage = (error: unknown): OutageError => {
  if (error instanceof OutageError) return error
  throw error
}

/**
 * Polls the coordinator until `poll` returns a result. It goes on while the coordinator restarts or a standby
 * takes over, and any other error ends it at once. It handles no signal, so Ctrl-C ends the command as
 * usual.
 */
export const waitFor = async <T>(io: WaitIo, wait: Wait<T>): Promise<T> => {
  const { what, poll, intervalMs = INTERVAL_MS, limitMs = Infinity, maxOutageMs = MAX_OUTAGE_MS } = wait
  const report = createReporter(io, wait)
  const began = io.now()
  for (let answeredAt = began; ;) {
    const askedAt = io.now()
    const state = await poll().catch(asOutage)
    if (state instanceof Pending) answeredAt = io.now()
    else if (!(state instanceof OutageError)) return state
    if (io.now() - began >= limitMs) return endAtLimit(wait, state)
    if (io.now() - answeredAt >= maxOutageMs) throw giveUpError(what, io.now() - began, state)
    report(state)
    await io.sleep(Math.min(pacedMs(intervalMs, io.now() - askedAt), MAX_PAUSE_MS))
  }
}

/** During an outage, the caller's error would blame work whose state nobody knows. */
const endAtLimit = <T>({ what, limitMs = 0, onTimeout }: Wait<T>, state: Pending | OutageError): T => {
  const error = giveUpError(what, limitMs, state)
  const outcome = onTimeout === undefined ? error : onTimeout()
  if (!(outcome instanceof CliError)) return outcome
  throw state instanceof Pending ? outcome : error
}
