import { type ChildProcess, execFile, execFileSync, spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { chownSync, globSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { promisify } from 'node:util'
import pg from 'pg'
import { freePort } from '../free-port.ts'

/** The folder with the programs of Debian's newest PostgreSQL. */
const BIN = globSync('/usr/lib/postgresql/*/bin/initdb')
  .map((file) => dirname(file))
  .toSorted((a, b) => a.localeCompare(b, 'en', { numeric: true }))
  .at(-1)

export const hasPostgres = BIN !== undefined

/** A throw-away server. Its URLs are for the user `drover`, who owns the databases and isn't a superuser. */
export type TestPostgres = {
  /** The URL of an empty database. */
  readonly url: string
  readonly port: number
  /** The server's data folder. */
  readonly folder: string
  /** Creates a database and returns its URL. `clauses` are appended to CREATE DATABASE. */
  readonly createDatabase: (clauses?: string) => Promise<string>
  /** Runs SQL as the superuser, in the database of a URL or else in `postgres`. */
  readonly admin: <R extends object>(sql: string, url?: string) => Promise<R[]>
  /** Stops the server, runs `whileDown`, and starts it on the same port. `crash` skips the clean shutdown. */
  readonly restart: (options?: {
    readonly crash?: boolean
    readonly whileDown?: () => unknown
  }) => Promise<void>
  /** Stops the server and removes its data. */
  readonly stop: () => Promise<void>
}

export type TestPostgresOptions = {
  /** Server settings. For speed `fsync` is off, which only a power cut would show. */
  readonly settings?: Readonly<Record<string, string>>
}

/** PostgreSQL refuses to run as root. */
const serverUser = (): { readonly uid?: number; readonly gid?: number } => {
  const id = (flag: string): number => Number(execFileSync('id', [flag, 'nobody'], { encoding: 'utf8' }))
  return process.getuid?.() === 0 ? { uid: id('-u'), gid: id('-g') } : {}
}

const ENV = { PATH: '/usr/bin:/bin', LC_ALL: 'C' }

/** `setpriv` makes the server end with this process, however that ends. */
const launch = async (folder: string, settings: Readonly<Record<string, string>>): Promise<ChildProcess> => {
  const flags = Object.entries(settings).flatMap(([name, value]) => ['-c', `${name}=${value}`])
  const command = ['--pdeathsig', 'QUIT', join(BIN ?? '', 'postgres'), '-D', folder, ...flags]
  const options = { ...serverUser(), cwd: folder, env: ENV }
  const server = spawn('setpriv', command, { ...options, stdio: ['ignore', 'ignore', 'pipe'] })
  await new Promise<void>((resolve, reject) => {
    let log = ''
    server.stderr.on('data', (chunk: Buffer) => {
      log = (log + String(chunk)).slice(-4_000)
      if (/ready to accept (?:read-only )?connections/.test(log)) resolve()
    })
    server.once('error', reject).once('close', () => reject(new Error(`PostgreSQL didn't start:\n${log}`)))
  })
  return server
}

const shutDown = async (server: ChildProcess, signal: 'SIGINT' | 'SIGQUIT'): Promise<void> => {
  if (server.exitCode !== null || server.signalCode !== null) return
  server.kill(signal)
  await once(server, 'exit')
}

const initFolder = async (password: string): Promise<string> => {
  if (BIN === undefined) throw new Error("PostgreSQL isn't installed: apt-get install postgresql")
  const folder = mkdtempSync(join(tmpdir(), 'drover-pg-'))
  const user = serverUser()
  if (user.uid !== undefined) chownSync(folder, user.uid, user.gid ?? 0)
  const initdb = `exec ${BIN}/initdb -D . -U postgres -E UTF8 -A scram-sha-256 --no-sync --pwfile=<(echo "$PASSWORD")`
  await promisify(execFile)('bash', ['-c', initdb], {
    ...user,
    cwd: folder,
    env: { ...ENV, PASSWORD: password },
  })
  return folder
}

/** Runs SQL as the superuser of the test server that a URL leads to. Both users have the same password. */
export const queryAsAdmin = async <R extends object>(url: string, sql: string): Promise<R[]> => {
  const client = new pg.Client({ connectionString: url.replace('//drover:', '//postgres:'), ssl: false })
  await client.connect()
  try {
    return (await client.query<R>(sql)).rows
  } finally {
    await client.end()
  }
}

/** Creates a database on the test server that a URL leads to, and returns its URL. */
export const createDatabaseBeside = async (url: string, clauses = ''): Promise<string> => {
  const name = `drover_${randomBytes(6).toString('hex')}`
  await queryAsAdmin(url.replace(/\w+$/, 'postgres'), `create database ${name} owner drover ${clauses}`)
  return url.replace(/\w+$/, name)
}

/** Starts a server of its own on a free loopback port. */
export const startPostgres = async (options: TestPostgresOptions = {}): Promise<TestPostgres> => {
  const password = randomBytes(12).toString('hex')
  const folder = await initFolder(password)
  const port = await freePort()
  const settings = {
    port: String(port),
    listen_addresses: '127.0.0.1',
    unix_socket_directories: '',
    fsync: 'off',
    shared_buffers: '32MB',
    dynamic_shared_memory_type: 'mmap',
    ...options.settings,
  }
  let server = await launch(folder, settings)
  const root = `postgres://drover:${password}@127.0.0.1:${String(port)}/postgres`
  await queryAsAdmin(root, `create user drover password '${password}'`)
  return {
    url: await createDatabaseBeside(root),
    port,
    folder,
    createDatabase: (clauses) => createDatabaseBeside(root, clauses),
    admin: (sql, url = root) => queryAsAdmin(url, sql),
    restart: async ({ crash = false, whileDown } = {}) => {
      await shutDown(server, crash ? 'SIGQUIT' : 'SIGINT')
      try {
        await whileDown?.()
      } finally {
        server = await launch(folder, settings)
      }
    },
    stop: async () => {
      await shutDown(server, 'SIGQUIT')
      rmSync(folder, { recursive: true, force: true })
    },
  }
}
