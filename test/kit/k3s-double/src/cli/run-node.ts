import { writeFileSync } from 'node:fs'
import { hostname } from 'node:os'
import { AGENT_FLAGS, SERVER_FLAGS } from '../config/flags.ts'
import { type K3sOptions, readOptions } from '../config/options.ts'
import { runAgent } from '../agent/run.ts'
import { ExitError, FatalError, makeLog } from '../log.ts'
import { notifyReady } from '../notify.ts'
import { DATA_DIR, buildK3sPaths } from '../paths.ts'
import { runServer } from '../server/run.ts'
import { readSettings } from '../settings.ts'
import { createFakeK3sContext, type FakeK3sContext } from '../context.ts'

/** The version, arguments, environment and log sink that the process was started with. */
export type Invocation = {
  readonly version: string
  readonly command: string
  readonly given: readonly string[]
  readonly env: Readonly<Record<string, string | undefined>>
  readonly write: (text: string) => void
}

function prepare(
  role: 'server' | 'agent',
  invocation: Invocation,
  lifecycle: Pick<FakeK3sContext, 'stopping' | 'onStop'>,
): { context: FakeK3sContext; options: K3sOptions } {
  const root = invocation.env['K3S_DOUBLE_ROOT'] ?? ''
  const log = makeLog(invocation.write)
  const flags = role === 'server' ? SERVER_FLAGS : AGENT_FLAGS
  const configFile = buildK3sPaths(root, DATA_DIR).config
  const options = readOptions(
    { command: role, flags, given: invocation.given, env: invocation.env, configFile },
    log,
  )
  const paths = buildK3sPaths(root, options.one('data-dir') ?? DATA_DIR)
  const node = (options.one('node-name') ?? hostname()).toLowerCase()
  return {
    options,
    context: createFakeK3sContext({
      version: invocation.version,
      node,
      paths,
      settings: readSettings(paths.settings),
      log,
      ...lifecycle,
    }),
  }
}

/** Real k3s appears in process lists as `k3s-server`, with the command line `/usr/local/bin/k3s server`. */
function nameProcess(role: string): void {
  process.title = `/usr/local/bin/k3s ${role}`
  writeFileSync('/proc/self/comm', `k3s-${role}`)
}

/** Runs `k3s server` or `k3s agent` until SIGTERM (exit code 0) or a fatal error (exit code 1). */
export async function runNode(role: 'server' | 'agent', invocation: Invocation): Promise<number> {
  const stop = new AbortController()
  const { promise: signalled, resolve } = Promise.withResolvers<void>()
  for (const signal of ['SIGTERM', 'SIGINT'] as const) process.on(signal, () => resolve())
  const cleanups: (() => Promise<void>)[] = []
  const { context, options } = prepare(role, invocation, {
    stopping: stop.signal,
    onStop: (end) => void cleanups.push(end),
  })
  nameProcess(role)
  const ready = (): void => {
    notifyReady(invocation.env)
    context.note({ event: 'ready', role })
    context.reached('after-ready')
  }
  const run = role === 'server' ? runServer(context, options, ready) : runAgent(context, options, ready)
  const failed = run.then(
    () => new Promise<never>(() => undefined),
    (error: unknown) => error,
  )
  const ended = await Promise.race([signalled, failed])
  stop.abort()
  await Promise.all(cleanups.map((end) => end()))
  if (ended instanceof ExitError) return ended.code
  if (ended instanceof FatalError) throw ended
  if (ended instanceof Error) throw new FatalError(`Error: ${ended.message}`)
  if (role === 'server') context.log('info', 'Closing database connections...')
  context.note({ event: 'stop', role })
  return 0
}
