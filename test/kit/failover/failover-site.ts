// Coordinators as real processes on loopback, bundled as they ship, with a PostgreSQL server of their own.
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import type { IncomingMessage } from 'node:http'
import { get } from 'node:https'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { fileURLToPath } from 'node:url'
import { bundle } from '../../../scripts/bundle/bundle.ts'
import { until } from '../../lab/until.ts'
import { freePort } from '../free-port.ts'
import { startPostgres, type TestPostgres } from '../postgres/index.ts'
import { type ResidentAgent, type ResidentAgentOptions, startResidentAgent } from '../wire/resident-agent.ts'

export type CommandResult = { readonly code: number | null; readonly stdout: string; readonly stderr: string }

export type CoordinatorMachine = {
  readonly root: string
  readonly url: string
  /** The options that give `init` or `standby` this machine's address. */
  readonly address: readonly string[]
  /** Runs `drover-coordinator` to its end. */
  readonly run: (args: readonly string[], stdin?: string) => Promise<CommandResult>
  /** Starts `serve`, and waits until its health check has this status. */
  readonly serve: (status: 'ok' | 'standby') => Promise<void>
  /** The health check's status code and body, or null without an answer. */
  readonly health: () => Promise<{ code: number; status: string; epoch?: number } | null>
  readonly becomes: (status: 'ok' | 'standby') => Promise<unknown>
  readonly signal: (name: NodeJS.Signals) => void
  /** Sends a signal, and resolves with the exit code. */
  readonly stop: (name: 'SIGKILL' | 'SIGTERM') => Promise<number | null>
  readonly isRunning: () => boolean
  readonly log: () => string
}

export type FailoverSite = {
  readonly folder: string
  readonly postgres: TestPostgres
  /** A file with the database's URL. */
  readonly urlFile: string
  readonly addMachine: () => Promise<CoordinatorMachine>
  /** Initialises a machine and starts it, and logs the CLI in. */
  readonly startFirst: (database: 'sqlite' | 'postgres') => Promise<CoordinatorMachine>
  /** Sets up a standby of the machine and starts it, and waits until the CLI lists it. */
  readonly startStandby: (of: CoordinatorMachine) => Promise<CoordinatorMachine>
  readonly drover: (...args: readonly string[]) => Promise<CommandResult>
  /** Runs the CLI and returns its output. Throws if it fails. */
  readonly must: (...args: readonly string[]) => Promise<string>
  /** Enrols real resident agents, which know only the first coordinator's address. */
  readonly startAgents: (count: number, options: ResidentAgentOptions) => Promise<ResidentAgent[]>
  readonly close: () => Promise<void>
}

const PREBUILT = new URL(
  '../../../packages/coordinator/node_modules/better-sqlite3/prebuilds',
  import.meta.url,
)

const runNode = async (
  args: readonly string[],
  env: NodeJS.ProcessEnv,
  stdin = '',
): Promise<CommandResult> => {
  const child = spawn(process.execPath, args, { env })
  child.stdin.on('error', () => undefined).end(stdin)
  const [stdout, stderr] = await Promise.all([text(child.stdout), text(child.stderr), once(child, 'close')])
  return { code: child.exitCode, stdout, stderr }
}

const succeeded = ({ code, stdout, stderr }: CommandResult): string => {
  if (code !== 0) throw new Error(`exit ${String(code)}: ${stdout}${stderr}`)
  return stdout
}

const readHealth: (url: string) => ReturnType<CoordinatorMachine['health']> = async (url) => {
  const options = { rejectUnauthorized: false, agent: false, signal: AbortSignal.timeout(20_000) }
  try {
    const [response] = (await once(get(`${url}/api/v1/health`, options), 'response')) as [IncomingMessage]
    return { ...(JSON.parse(await text(response)) as { status: string }), code: response.statusCode ?? 0 }
  } catch {
    return null
  }
}

const createMachine = async (folder: string): Promise<CoordinatorMachine> => {
  const listen = `127.0.0.1:${String(await freePort())}`
  const root = mkdtempSync(join(folder, 'machine-'))
  const url = `https://${listen}`
  const program = join(folder, 'coordinator.mjs')
  const env = { DROVER_HOME: root }
  let child: ChildProcess | null = null
  let log: string = ''
  const isRunning = (): boolean => child?.exitCode === null && child.signalCode === null
  const becomes: CoordinatorMachine['becomes'] = (status) =>
    until(`${url} to be ${status}`, async () => ((await readHealth(url))?.status === status ? true : null), {
      everyMs: 50,
      saw: async () => log,
    })
  return {
    root,
    url,
    address: ['--advertise', url, '--listen', listen],
    run: (args, stdin) => runNode([program, ...args], env, stdin),
    serve: async (status) => {
      child = spawn(process.execPath, [program, 'serve'], { env, stdio: ['ignore', 'pipe', 'pipe'] })
      for (const stream of [child.stdout, child.stderr]) stream?.on('data', (chunk) => (log += String(chunk)))
      await becomes(status)
    },
    health: () => readHealth(url),
    becomes,
    signal: (name) => void child?.kill(name),
    stop: async (name) => {
      if (child !== null && isRunning() && child.kill(name)) await once(child, 'exit')
      return child?.exitCode ?? null
    },
    isRunning,
    log: () => log,
  }
}

const buildPrograms = async (folder: string): Promise<void> => {
  await bundle({ program: 'coordinator', outFile: join(folder, 'coordinator.mjs'), version: '0.8.0' })
  await bundle({ program: 'cli', outFile: join(folder, 'drover.cjs'), version: '0.8.0' })
  const binding = `linux-${process.arch}.node`
  copyFileSync(join(fileURLToPath(PREBUILT), binding), join(folder, `sqlite-${binding}`))
}

const writeAgentFiles = (folder: string, profile: string, token: string): void => {
  const { url, key, pin } = JSON.parse(readFileSync(profile, 'utf8')) as Record<string, string>
  mkdirSync(join(folder, 'keys'), { mode: 0o700 })
  writeFileSync(join(folder, 'agent.json'), JSON.stringify({ urls: [url], key, pin }))
  writeFileSync(join(folder, 'join-token'), token, { mode: 0o600 })
}

export const openFailoverSite = async (): Promise<FailoverSite> => {
  const folder = mkdtempSync(join(tmpdir(), 'drover-failover-'))
  await buildPrograms(folder)
  const postgres = await startPostgres()
  const urlFile = join(folder, 'database-url')
  const profile = join(folder, 'profile.json')
  writeFileSync(urlFile, `${postgres.url}\n`)
  const machines: CoordinatorMachine[] = []
  const agents: ResidentAgent[] = []
  const cli = (args: readonly string[], stdin?: string) =>
    runNode([join(folder, 'drover.cjs'), ...args], { DROVER_PROFILE: profile }, stdin)
  const must: FailoverSite['must'] = async (...args) => succeeded(await cli(args))
  const addMachine = async () =>
    machines[machines.push(await createMachine(folder)) - 1] as CoordinatorMachine
  return {
    folder,
    postgres,
    urlFile,
    addMachine,
    drover: (...args) => cli(args),
    must,
    startFirst: async (database) => {
      const machine = await addMachine()
      const options = database === 'postgres' ? ['--database-url-file', urlFile] : []
      const login = succeeded(await machine.run(['init', ...machine.address, ...options]))
      await machine.serve('ok')
      succeeded(await cli(['login'], login))
      return machine
    },
    startStandby: async (of) => {
      const machine = await addMachine()
      const secrets = ['--kek-file', join(of.root, 'keys/kek'), '--database-url-file', urlFile]
      succeeded(await machine.run(['standby', ...machine.address, ...secrets]))
      await machine.serve('standby')
      await until('the standby to be listed', async () =>
        (await must('get', 'coordinators')).includes(machine.url) ? true : null,
      )
      return machine
    },
    startAgents: async (count, options) => {
      const [token = ''] = /drvj1_\w+/.exec(await must('join-command', '--count', String(count))) ?? []
      for (let index = 0; index < count; index += 1) {
        const home = mkdtempSync(join(folder, 'host-'))
        writeAgentFiles(home, profile, token)
        const agent = await startResidentAgent(home, options)
        agents.push(agent)
        await until('an agent to enrol', agent.connectedTo)
      }
      return agents.slice(-count)
    },
    close: async () => {
      await Promise.all(machines.map((machine) => machine.stop('SIGKILL')))
      await Promise.all(agents.map((agent) => agent.stop()))
      await postgres.stop()
      rmSync(folder, { recursive: true, force: true })
    },
  }
}
