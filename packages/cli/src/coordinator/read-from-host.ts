// A host may be compromised, so everything that is read from it has a limit of time and size.
import { createHash } from 'node:crypto'
import { shellQuote } from '@drover/protocol'
import { formatSize } from '@drover/protocol/summary'
import { asProblem, nullOnCliError } from '../cli-error.ts'
import type { RunningProcess } from '../ssh/spawn-process.ts'
import type { SshHost } from '../up/check-hosts.ts'
import type { Session } from '../up/session.ts'

const QUERY_TIMEOUT_MS = 120_000
/** A download is aborted unless this many bytes arrive within each `PROGRESS_TIMEOUT_MS`. */
const MIN_PROGRESS_BYTES = 65_536
const PROGRESS_TIMEOUT_MS = 60_000
/** The login shell's startup files may print something before the marker. */
const START_MARKER = 'drover-file-follows\n'
const MAX_BANNER_BYTES = 65_536

/**
 * Kills the process and closes its pipes. Killing alone wouldn't close the pipes, because the shared ssh
 * connection holds their other ends.
 */
const abort = ({ child }: RunningProcess): void => {
  child.kill()
  child.stdout.destroy()
  child.stderr.destroy()
}

const startTimeout = ({ ended }: RunningProcess, ms: number, onTimeout: () => void): NodeJS.Timeout => {
  const timer = setTimeout(onTimeout, ms)
  void ended.then(() => clearTimeout(timer))
  return timer
}

/** Runs a script that changes nothing, and returns what it has printed within the time limit. */
export const queryHost = async (
  { progress }: Pick<Session, 'progress'>,
  host: SshHost,
  script: string,
): Promise<string> => {
  const result = await host.root
    .run(script, (running) => {
      running.child.stdin.end()
      startTimeout(running, QUERY_TIMEOUT_MS, () => {
        progress.print(`  ${host.label} doesn't finish its answer.`)
        abort(running)
      })
    })
    .catch(nullOnCliError)
  return result?.stdout ?? ''
}

export type HostFile = { readonly path: string; readonly bytes: number; readonly sha256: string }

/** `problem` completes a sentence about the file, such as "is damaged". */
export type Download = { readonly data: Buffer } | { readonly problem: string }

const checkOutput = (output: Buffer, { bytes, sha256 }: HostFile): Download => {
  const start = output.indexOf(START_MARKER)
  if (start === -1) return { problem: "is missing or can't be read" }
  const data = output.subarray(start + START_MARKER.length)
  if (data.length !== bytes)
    return { problem: `has ${String(data.length)} bytes instead of ${String(bytes)}` }
  return createHash('sha256').update(data).digest('hex') === sha256 ? { data } : { problem: 'is damaged' }
}

/** Reads a file of a known size and hash into memory. */
export const downloadFromHost = async (
  { progress }: Pick<Session, 'progress'>,
  host: SshHost,
  file: HostFile & { readonly title: string },
): Promise<Download> => {
  const chunks: Buffer[] = []
  let received = 0
  let problem = null as string | null
  progress.stage(
    `Downloading ${file.title} from ${host.label}`,
    () => `${formatSize(received)} of ${formatSize(file.bytes)}`,
  )
  const receive = (running: RunningProcess): void => {
    const giveUp = (cause: string): void => {
      problem = cause
      abort(running)
    }
    const timer = startTimeout(running, PROGRESS_TIMEOUT_MS, () => giveUp('arrives too slowly'))
    let nextProgress = MIN_PROGRESS_BYTES
    running.child.stdin.end()
    // The stream is already decoded as text, and latin1 keeps every byte.
    running.child.stdout.setEncoding('latin1').on('data', (text: string) => {
      chunks.push(Buffer.from(text, 'latin1'))
      received += text.length
      if (received > file.bytes + MAX_BANNER_BYTES) return giveUp('is too long')
      if (received < nextProgress) return
      nextProgress = received + MIN_PROGRESS_BYTES
      timer.refresh()
    })
  }
  const script = `exec <${shellQuote(file.path)} && printf %s ${shellQuote(START_MARKER)} && exec cat`
  await host.root.run(script, receive).catch((error: unknown) => {
    problem = `can't be read: ${asProblem(error).message}`
  })
  return problem === null ? checkOutput(Buffer.concat(chunks), file) : { problem }
}
