import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdir, rm, statfs, writeFile } from 'node:fs/promises'
import { posix } from 'node:path'
import { createInterface } from 'node:readline'
import { pipeline } from 'node:stream/promises'
import { DroverError } from '@drover/protocol'
import { MIB } from '../../../core/disk-space.ts'
import { classifyBackupLine, resticErrorOf } from '../../../core/volumes/restic-output.ts'
import { type DumpReader, RESTIC_ROOT, type ResticCommand, VOLUME_MOUNT } from '../../restic.ts'
import { SANDBOX_ENV, sandboxed } from '../sandbox.ts'
import { createRepositoryClient, type RepositoryClient } from './repository-client.ts'
import { createRestBackend } from './rest-backend.ts'

/** `root` is prefixed to the host's paths. `kubectl` is the command that runs kubectl as the cluster admin. */
export type ResticHost = {
  /** How often to ask whether the order is still open. */
  readonly orderCheckMs?: number
  readonly root: string
  readonly kubectl: readonly [string, ...string[]]
  readonly signal: AbortSignal
}

/** A folder on tmpfs for the password file and the socket. */
const RUN_FOLDER = '/run/drover/restic'
const RESTIC_ENV = {
  ...SANDBOX_ENV,
  RESTIC_REPOSITORY: 'rest:http+unix:///run/socket:/',
  RESTIC_PASSWORD_FILE: '/run/password',
  RESTIC_CACHE_DIR: '/cache',
  RESTIC_PROGRESS_FPS: '0.5',
} as const

const LOW_PRIORITY = ['nice', '-n', '19', 'ionice', '-t', '-c', '2', '-n', '7']

const MAX_ERROR_CHARS = 8000
/** restic has stored a snapshot, but reported errors for some files. */
const EXIT_INCOMPLETE = 3

type Process = { readonly child: ChildProcessWithoutNullStreams; readonly ended: Promise<string | null> }

/** `ended` resolves with null after a success, and otherwise with the end of the error output. */
const start = (
  [program = '', ...args]: readonly string[],
  options: { readonly cwd: string; readonly env: NodeJS.ProcessEnv; readonly signal: AbortSignal },
): Process => {
  const child = spawn(program, args, { ...options, killSignal: 'SIGKILL' })
  let stderr = ''
  child.stderr
    .setEncoding('utf8')
    .on('data', (text: string) => (stderr = (stderr + text).slice(-MAX_ERROR_CHARS)))
  child.on('error', ({ message }) => (stderr += message)).stdin.on('error', () => undefined)
  const ended = new Promise<string | null>((resolve) =>
    child.on('close', (code, signal) =>
      resolve(code === 0 ? null : stderr || `it ended with ${String(code ?? signal)}`),
    ),
  )
  return { child, ended }
}

const startRestic = (
  { root, signal }: ResticHost,
  { folder, args, isLowPriority }: ResticCommand,
): Process => {
  const folders = folder === undefined ? [] : [{ ...folder, to: '' }, ...(folder.overlays ?? [])]
  const mounts = [
    { from: root + RUN_FOLDER, to: '/run', isReadOnly: false },
    ...folders.map(({ path, to }) => ({
      from: root + path,
      to: posix.join(VOLUME_MOUNT, to),
      isReadOnly: folder?.isReadOnly !== false,
    })),
  ]
  const command = sandboxed({ jail: root + RESTIC_ROOT, mounts }, ['/restic', ...args])
  return start(isLowPriority ? [...LOW_PRIORITY, ...command] : command, { cwd: '/', env: RESTIC_ENV, signal })
}

/**
 * Like `ended`, but a backup succeeds if all its errors are harmless. Harmless errors are left out of the
 * output, so that they can't push out a real error.
 */
const awaitBackup = async ({ child, ended }: Process): Promise<string | null> => {
  const seen = new Set<ReturnType<typeof classifyBackupLine>>()
  let output = ''
  createInterface({ input: child.stderr }).on('line', (line) => {
    const kind = classifyBackupLine(line)
    seen.add(kind)
    if (kind !== 'harmless') output = `${output}${line}\n`.slice(-MAX_ERROR_CHARS)
  })
  const failure = await ended
  const isComplete = child.exitCode === EXIT_INCOMPLETE && seen.has('harmless') && !seen.has('error')
  return failure === null || isComplete ? null : output || failure
}

const commandFailed = (output: string): DroverError =>
  new DroverError('volume.failed', `the command in the pod failed: ${output.trim().slice(-400)}`)

/** Yields a dump without its trailer, and throws instead of ending unless the dump is complete. */
async function* completeDump({ child, ended }: Process, trailer: string): AsyncGenerator<Uint8Array> {
  let held = Buffer.alloc(0)
  let bytes = 0
  child.stdin.end()
  for await (const chunk of child.stdout as AsyncIterable<Buffer>) {
    const all = Buffer.concat([held, chunk])
    held = all.subarray(-trailer.length)
    bytes += chunk.length
    yield all.subarray(0, -held.length)
  }
  const failure = await ended
  if (failure !== null) throw commandFailed(failure)
  if (held.toString() !== trailer)
    throw new DroverError('volume.failed', `the dump was cut off after ${String(bytes)} bytes`)
  if (bytes === trailer.length) throw new DroverError('volume.failed', 'the dump command printed nothing')
}

/** Resolves with null if the command has read the whole dump and succeeded, and otherwise with the reason. */
const awaitReader = async (
  { child, ended }: Process,
  { trailer, onLine }: DumpReader,
): Promise<string | null> => {
  const seen = { trailer: false }
  for (const input of [child.stdout, child.stderr])
    createInterface({ input }).on('line', (line) => {
      seen.trailer ||= line.endsWith(trailer)
      onLine(line)
    })
  const failure = await ended
  if (failure !== null) return failure
  if (!child.stdin.writableEnded) return "it didn't read the dump"
  return seen.trailer ? null : 'its output was cut off'
}

const runProcesses = async (host: ResticHost, command: ResticCommand, fail: (error: unknown) => void) => {
  const { from, to } = command
  const kubectl = (args: readonly string[]): Process =>
    start([...host.kubectl, ...args], { cwd: '/', env: SANDBOX_ENV, signal: host.signal })
  const { child, ended } = startRestic(host, command)
  // If the dump fails, restic's input stays open, so that restic is killed before it can store a snapshot.
  if (from === undefined) child.stdin.end()
  else
    pipeline(completeDump(kubectl(from.kubectl), from.trailer), child.stdin, { end: false }).then(
      () => child.stdin.end(),
      (error: unknown) => error instanceof DroverError && fail(error),
    )
  const reader = typeof to === 'object' ? kubectl(to.kubectl) : null
  if (typeof to === 'function') createInterface({ input: child.stdout }).on('line', to)
  else if (reader === null) child.stdout.resume()
  else child.stdout.pipe(reader.child.stdin, { end: false })
  const read =
    reader !== null && typeof to === 'object'
      ? awaitReader(reader, to).then((failure) => failure !== null && fail(commandFailed(failure)))
      : null
  const failure = await (command.args[0] === 'backup' ? awaitBackup({ child, ended }) : ended)
  if (failure !== null) fail(resticErrorOf(failure))
  reader?.child.stdin.end()
  await read
}

const checkSpace = async (folder: string, reserveBytes: number): Promise<void> => {
  const { bavail, bsize } = await statfs(folder)
  if (bavail * bsize >= reserveBytes) return
  const reserve = String(Math.ceil(reserveBytes / MIB))
  throw new DroverError(
    'step.space',
    `the disk of ${folder} is nearly full, and ${reserve} MB must stay free`,
  )
}

const ORDER_CHECK_MS = 60_000

/** Throws if the coordinator has ended the order. A restic that hangs sends no request that would show it. */
const checkOrder = (client: RepositoryClient): Promise<unknown> =>
  client.list('keys').catch((error: unknown) => {
    if (error instanceof DroverError && error.code === 'copy.ticket') throw error
  })

/** Implements `restic.run`. A host runs one command at a time, because its steps share a queue. */
export const runRestic = async (host: ResticHost, command: ResticCommand): Promise<void> => {
  const jail = host.root + RESTIC_ROOT
  const run = host.root + RUN_FOLDER
  const written = command.folder?.isReadOnly === false ? host.root + command.folder.path : jail
  for (const folder of [run, `${jail}/tmp`]) await rm(folder, { recursive: true, force: true })
  for (const folder of [run, `${jail}/tmp`, `${jail}/run`, jail + VOLUME_MOUNT])
    await mkdir(folder, { recursive: true, mode: 0o700 })
  await checkSpace(written, command.reserveBytes)
  await writeFile(`${run}/password`, command.password, { mode: 0o600 })
  const stop = new AbortController()
  const fail = (error: unknown): void => stop.abort(error)
  const client = createRepositoryClient(command.access, host.root)
  const server = createRestBackend(client, fail).listen(`${run}/socket`)
  const timers = [
    setInterval(() => void checkSpace(written, command.reserveBytes).catch(fail), 500),
    setInterval(() => void checkOrder(client).catch(fail), host.orderCheckMs ?? ORDER_CHECK_MS),
  ]
  try {
    await once(server, 'listening')
    await runProcesses({ ...host, signal: AbortSignal.any([host.signal, stop.signal]) }, command, fail)
    stop.signal.throwIfAborted()
  } finally {
    for (const timer of timers) clearInterval(timer)
    stop.abort()
    client.close()
    server.close().closeAllConnections()
    await rm(run, { recursive: true, force: true })
  }
}
