import { execFile, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, chownSync, mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { describe, expect, it, onTestFinished } from 'vitest'
import { connectPostgres } from '../../../packages/coordinator/src/store/postgres/open.ts'
import { readSetting, writeSetting } from '../../../packages/coordinator/src/store/settings.ts'
import { bundle, entryPointOf } from '../../../scripts/bundle/bundle.ts'
import { freePort } from '../../kit/free-port.ts'
import { hasPostgres, startPostgres, type TestPostgres } from '../../kit/postgres/index.ts'
import { NEEDS_POSTGRES, usePostgres } from '../../kit/postgres/repeat-on-postgres.ts'
import { createTestDatabase } from '../../kit/postgres/test-databases.ts'
import { createTestCa } from '../../kit/tls/test-ca.ts'
import { contend, forkHolder } from './holders.ts'
import { outcomeOf, TAKEN_OVER } from './lock-cases.ts'
import { refusalOf } from './opening-cases.ts'

const BY_OLD = { key: 'join-token-pin/by', value: 'old' }
const hasPgBouncer = spawnSync('pgbouncer', ['--version']).status === 0

const newFolder = (): string => {
  const folder = mkdtempSync(join(tmpdir(), 'drover-faults-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  return folder
}

const withPort = (url: string, port: number): string => url.replace(/:\d+\//, `:${String(port)}/`)

/** A link to the server that can go silent without closing a connection, at once or after passing on a commit. */
const startLink = async (url: string) => {
  const link = { url, isCut: false, cutsAtCommit: false }
  const sockets: Socket[] = []
  const server = createServer((client) => {
    const upstream = connect(Number(new URL(url).port), '127.0.0.1')
    for (const socket of [client, upstream]) sockets.push(socket.on('error', () => undefined))
    upstream.on('data', (data) => link.isCut || client.write(data))
    client.on('data', (data) => {
      if (!link.isCut) upstream.write(data)
      link.isCut ||= link.cutsAtCommit && data.includes('commit')
    })
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  onTestFinished(() => {
    for (const socket of sockets) socket.destroy()
    server.close()
  })
  link.url = `${withPort(url, (server.address() as AddressInfo).port)}?sslmode=disable`
  return link
}

/** Starts PgBouncer in front of the database of a URL, and returns the URL that leads through it. */
const startPooler = async (
  url: string,
  settings: string,
  { folder: data }: TestPostgres,
): Promise<string> => {
  const folder = newFolder()
  const port = await freePort()
  const { password, port: serverPort } = new URL(url)
  chmodSync(folder, 0o755)
  writeFileSync(join(folder, 'users'), `"drover" "${password}"\n`)
  const own = `listen_addr = 127.0.0.1\nlisten_port = ${String(port)}\nunix_socket_dir =\nauth_file = users`
  writeFileSync(
    join(folder, 'ini'),
    `[databases]\n* = host=127.0.0.1 port=${serverPort}\n[pgbouncer]\n${own}\nauth_type = scram-sha-256\n${settings}\n`,
  )
  const { uid, gid } = statSync(data)
  const pooler = spawn('pgbouncer', ['ini'], { cwd: folder, uid, gid })
  onTestFinished(() => void pooler.kill('SIGKILL'))
  let log = ''
  pooler.stderr.on('data', (chunk: Buffer) => void (log += String(chunk)))
  await expect.poll(() => log).toContain('process up')
  return withPort(url, port)
}

describe.skipIf(!hasPostgres)(`the holder of PostgreSQL's lock${NEEDS_POSTGRES}`, () => {
  usePostgres()

  it.each(['frozen while idle', 'frozen while sending a query'] as const)(
    'loses it when %s',
    async (trouble) => {
      expect(await outcomeOf({ url: await createTestDatabase(), trouble })).toEqual(TAKEN_OVER)
    },
  )

  it('keeps it while its event loop is blocked for longer than a frozen holder may be silent', async () => {
    const url = await createTestDatabase()
    const { child, reports } = forkHolder({ url, trouble: 'busy in a transaction' })
    await expect.poll(() => reports).toEqual(['active'])
    const standby = contend(url)
    await expect.poll(() => standby.seen).toEqual(['standby'])
    child.send('go')
    await expect.poll(() => reports).toEqual(['active', 'stored'])
    child.kill('SIGKILL')
    expect(await readSetting((await standby.opening).db, 'join-token-pin/by')).toBe('old')
  })

  it('loses it when its event loop stays blocked', async () => {
    expect(
      await outcomeOf({
        url: await createTestDatabase(),
        trouble: 'busy in a transaction',
        timing: { maxStallMs: 2_000 },
      }),
    ).toEqual(TAKEN_OVER)
  })

  it.each([
    ['isCut', null],
    ['cutsAtCommit', 'old'],
  ] as const)('loses it when the network goes silent (%s), and reports that once', async (fault, stored) => {
    const url = await createTestDatabase()
    const link = await startLink(url)
    const active = contend(link.url)
    const { db } = await active.opening
    const standby = contend(url)
    link[fault] = true
    await expect(writeSetting(db, BY_OLD)).rejects.toThrow("doesn't answer")
    expect(active.lost).toHaveLength(1)
    expect(await readSetting((await standby.opening).db, 'join-token-pin/by')).toBe(stored)
  })

  it('can be a bundle that has no packages beside it', async () => {
    const outFile = join(newFolder(), 'coordinator.mjs')
    const contents = `import { openPostgres } from './store/postgres/open.ts'
      const { db, close } = await openPostgres(process.env.URL)
      console.log((await db.selectFrom('setting').where('key', '=', 'first-schema').selectAll().execute()).length)
      await close()`
    const stdin = { contents, resolveDir: join(entryPointOf('coordinator'), '..'), loader: 'ts' } as const
    await bundle({ program: 'coordinator', outFile, version: '0.0.0', stdin })
    const env = { URL: await createTestDatabase() }
    expect(await promisify(execFile)(process.execPath, [outFile], { env })).toEqual({
      stdout: '1\n',
      stderr: '',
    })
  })
})

describe.skipIf(!hasPostgres)(`kinds of PostgreSQL servers${NEEDS_POSTGRES}`, () => {
  const postgres = usePostgres()

  describe.skipIf(!hasPgBouncer)(`PgBouncer${hasPgBouncer ? '' : " (skipped: it isn't installed)"}`, () => {
    it.each([
      'pool_mode = transaction',
      'pool_mode = transaction\nserver_round_robin = 1\nmin_pool_size = 2',
      'pool_mode = transaction\ndefault_pool_size = 1',
      'pool_mode = statement',
    ])('is refused with %j', async (settings) => {
      expect(
        await refusalOf(await startPooler(await createTestDatabase(), settings, postgres.server)),
      ).toMatch(/behind a pooler/)
    })

    it('works in session mode', async () => {
      const url = await startPooler(await createTestDatabase(), 'pool_mode = session', postgres.server)
      expect(await outcomeOf({ url, trouble: 'frozen in a transaction' })).toEqual(TAKEN_OVER)
    })
  })

  it('refuses an encoding that lacks characters, and a database with tables of the same names', async () => {
    expect(
      await refusalOf(await postgres.server.createDatabase("encoding 'LATIN1' template template0")),
    ).toMatch(/ENCODING 'UTF8'/)
    const url = await postgres.server.createDatabase()
    await postgres.server.admin('create table host (id int)', url)
    expect(await refusalOf(url)).toMatch(/another program's tables/)
  })

  it('refuses a read-only replica', async () => {
    const replica = await startPostgres()
    onTestFinished(replica.stop)
    await replica.restart({ whileDown: () => writeFileSync(join(replica.folder, 'standby.signal'), '') })
    expect(await refusalOf(replica.url)).toMatch(/is a read-only replica.\nUse the primary's address/)
  })

  it('verifies a certificate as sslmode asks', async () => {
    const server = await startPostgres()
    const ca = await createTestCa()
    const caFile = join(newFolder(), 'ca.crt')
    onTestFinished(server.stop)
    writeFileSync(caFile, ca.pem)
    const { cert, key } = await ca.issue('db.example')
    const { uid, gid } = statSync(server.folder)
    for (const [name, text] of Object.entries({ 'server.crt': cert, 'server.key': key })) {
      writeFileSync(join(server.folder, name), text, { mode: 0o600 })
      chownSync(join(server.folder, name), uid, gid)
    }
    await server.admin('alter system set ssl = on')
    writeFileSync(join(server.folder, 'pg_hba.conf'), 'hostssl all all 127.0.0.1/32 scram-sha-256\n')
    await server.restart()
    for (const query of ['', '?sslmode=require', `?sslmode=verify-ca&sslrootcert=${caFile}`])
      await (await connectPostgres(server.url + query)).close()
    expect(await refusalOf(`${server.url}?sslmode=verify-full`)).toMatch(
      /can't be verified.*\n.*sslrootcert=/,
    )
    expect(await refusalOf(`${server.url}?sslrootcert=${caFile}`)).toMatch(/isn't for 127.0.0.1/)
    expect(await refusalOf(`${server.url}?sslmode=disable`)).toMatch(/refuses the login.*\n.*pg_hba.conf/)
  })
})
