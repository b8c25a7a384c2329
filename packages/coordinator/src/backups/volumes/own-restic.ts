import { spawn } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import type { Writable } from 'node:stream'
import { DroverError } from '@drover/protocol'
import type { Context } from '../../fleet/context.ts'
import { repositoryPasswordOf } from '../../hosts/orders/secrets/repository-keys.ts'
import { findOwnRestic, type ResticDeps } from '../../hosts/releases/restic-artifact.ts'
import type { Repository } from './repository-files.ts'
import type { Watched } from './watch-work.ts'

type Command = {
  readonly args: readonly string[]
  /** Gets each line of the output. Without it, restic runs with `--quiet`. */
  readonly onLine?: (line: string) => void
  /** Gets the output instead, and isn't ended. */
  readonly output?: Writable
}

const MAX_STDERR_CHARS = 4000

/** Returns the megabytes that a process has read and written. restic's own output has no such measure. */
const transferredBy = (pid: number | undefined): string => {
  try {
    const counters = readFileSync(`/proc/${String(pid)}/io`, 'utf8').matchAll(/^[rw]char: (\d+)/gm)
    return [...counters].map(([, bytes]) => Math.floor(Number(bytes) / 1_000_000)).join()
  } catch {
    return ''
  }
}

/** Runs restic on the coordinator, with one thread and a small heap. */
export const runOwnRestic = async (
  { context, signal, progress }: Watched & { readonly context: ResticDeps & Pick<Context, 'keys'> },
  { uid, folder }: Pick<Repository, 'uid' | 'folder'>,
  { args, onLine, output }: Command,
): Promise<void> => {
  const program = await findOwnRestic(context)
  const cwd = join(folder, 'tmp')
  await mkdir(cwd, { recursive: true, mode: 0o700 })
  const env = { RESTIC_REPOSITORY: folder, TMPDIR: cwd, GOMAXPROCS: '1', GOGC: '25' }
  const verbosity = onLine === undefined ? '--quiet' : '--verbose=0'
  const child = spawn(program, [verbosity, '--no-cache', ...args], {
    env,
    cwd,
    signal,
    killSignal: 'SIGKILL',
  })
  progress?.follow(() => transferredBy(child.pid))
  let stderr = ''
  const addError = (text: string): void => void (stderr = (stderr + text).slice(-MAX_STDERR_CHARS))
  child.on('error', ({ message }) => {
    addError(message)
    // A process that the program has started could keep these open.
    for (const stream of [child.stdout, child.stderr]) stream.destroy()
  })
  child.stderr.setEncoding('utf8').on('data', addError)
  if (output === undefined) createInterface({ input: child.stdout }).on('line', (line) => onLine?.(line))
  else child.stdout.pipe(output, { end: false })
  child.stdin.on('error', () => undefined).end(repositoryPasswordOf(context.keys.kek, uid))
  const ending = await new Promise<number | string | null>((resolve) =>
    child.on('close', (code, killedBy) => resolve(code ?? killedBy)),
  )
  if (ending === 0) return
  const reason =
    stderr.trim().split('\n').slice(-2).join(' ').slice(-400) || `it ended with ${String(ending)}`
  throw new DroverError('volume.failed', `restic ${args[0] ?? ''} failed: ${reason}`)
}
