import { createHash, randomBytes, X509Certificate } from 'node:crypto'
import { existsSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import {
  type CoordinatorMachine,
  type FailoverSite,
  openFailoverSite,
} from '../kit/failover/failover-site.ts'
import { hasPostgres } from '../kit/postgres/index.ts'
import type { ResidentAgent } from '../kit/wire/resident-agent.ts'
import { until } from '../lab/until.ts'

if (!hasPostgres) process.stdout.write("failover: skipped, because PostgreSQL isn't installed\n")

const holds = (what: string, check: () => boolean | Promise<boolean>) =>
  until(what, async () => ((await check()) ? true : null))

const read = ({ root }: CoordinatorMachine, path: string): string => readFileSync(join(root, path), 'utf8')

/** Notices a frozen coordinator within seconds. */
const TIMES = { retry: () => 300, heartbeat: 2_000, dead: 15_000, connect: 5_000, search: 3_600_000 }

describe.skipIf(!hasPostgres)(
  'an installation that moves to PostgreSQL and gets a standby',
  { timeout: 600_000 },
  () => {
    let site: FailoverSite
    let first: CoordinatorMachine
    let second: CoordinatorMachine
    let agents: readonly ResidentAgent[] = []
    const migrate = (file = site.urlFile) => first.run(['migrate', '--database-url-file', file])
    const agentsAreAt = ({ url }: CoordinatorMachine) =>
      holds(`the agents at ${url}`, () => agents.every((agent) => agent.connectedTo() === url))
    const importFile = async (version: string): Promise<string> => {
      const file = join(site.folder, `images-${version.replace('+', '-')}.tar.gz`)
      const data = gzipSync(randomBytes(700_000))
      writeFileSync(file, data)
      await site.must(
        'artifacts',
        'import',
        file,
        '--kind',
        'images',
        '--version',
        version,
        '--arch',
        'amd64',
      )
      return `artifacts/${createHash('sha256').update(data).digest('hex')}`
    }
    const has = ({ root }: CoordinatorMachine, path: string): boolean => existsSync(join(root, path))
    const query = (sql: string) => site.postgres.admin<Record<string, unknown>>(sql, site.postgres.url)
    const expectNoRecovery = async (): Promise<void> =>
      expect(JSON.parse(await site.must('recovery', '-o', 'json'))).toMatchObject({ held: false })
    let older = ''

    beforeAll(async () => {
      site = await openFailoverSite()
      first = await site.startFirst('sqlite')
      agents = [
        // Only its check of the standby lets this one leave a frozen coordinator.
        ...(await site.startAgents(1, { times: { ...TIMES, dead: 3_600_000 } })),
        ...(await site.startAgents(1, { times: TIMES })),
      ]
      older = await importFile('v1.35.1+k3s1')
    }, 600_000)
    afterAll(() => site.close())

    test('migrate refuses a running coordinator', async () => {
      expect(await migrate()).toMatchObject({
        code: 1,
        stderr: expect.stringContaining('Stop it first') as string,
      })
      expect(await first.stop('SIGTERM')).toBe(0)
    })

    test('migrate refuses the database of another installation, and a failed move leaves SQLite in use', async () => {
      const other = await site.addMachine()
      const file = join(site.folder, 'other-url')
      writeFileSync(file, await site.postgres.createDatabase())
      await other.run(['init', ...other.address, '--database-url-file', file])
      expect((await migrate(file)).stderr).toContain("already has a coordinator's data")
      const used = await site.postgres.createDatabase()
      await site.postgres.admin('create table invoices ()', used)
      writeFileSync(file, used)
      expect((await migrate(file)).stderr).toContain('already has the table "invoices"')
      await query(`create function refuse() returns event_trigger language plpgsql as $$ begin
      if to_regclass('host') is not null and not exists (select from pg_constraint where conname = 'refuse') then
        alter table host add constraint refuse check (false); end if; end $$;
      create event trigger refuse on ddl_command_end when tag in ('CREATE TABLE') execute function refuse()`)
      expect(await migrate()).toMatchObject({
        code: 1,
        stdout: expect.stringContaining('still uses SQLite') as string,
      })
      expect([has(first, 'drover.db'), has(first, 'database.json')]).toEqual([true, false])
      await query('drop event trigger refuse; alter table host drop constraint refuse')
    })

    test("migrate moves everything, and the old file can't be started by mistake", async () => {
      expect(await migrate()).toMatchObject({
        code: 0,
        stdout: expect.stringContaining('drover-coordinator standby') as string,
      })
      renameSync(join(first.root, 'database.json'), join(first.root, 'away'))
      expect((await first.run(['serve'])).stderr).toContain('the database URL is missing')
      renameSync(join(first.root, 'away'), join(first.root, 'database.json'))
      await first.serve('ok')
      await agentsAreAt(first)
      await expectNoRecovery()
    })

    test('a standby needs the right key-encryption key, and an address of its own', async () => {
      const machine = await site.addMachine()
      const join = (kek: string, address: readonly string[]) =>
        machine.run(['standby', ...address, '--kek-file', '-', '--database-url-file', site.urlFile], kek)
      expect((await join('ab'.repeat(32), machine.address)).stderr).toContain("isn't the key-encryption key")
      expect((await join(read(first, 'keys/kek'), first.address)).stderr).toContain('already advertises')
      expect(
        (await machine.run(['init', ...machine.address, '--database-url-file', site.urlFile])).stderr,
      ).toContain('belongs to another installation')
      expect(readdirSync(machine.root)).toEqual([])
    })

    test('a standby answers 503, counts as healthy, and copies the keys and files', async () => {
      const before = agents.map(({ states }) => states.length)
      second = await site.startStandby(first)
      expect(await second.health()).toMatchObject({ code: 503, status: 'standby' })
      expect(await second.run(['health'])).toMatchObject({
        code: 0,
        stdout: expect.stringContaining('is a standby') as string,
      })
      expect(await site.must('status')).toContain(`(${second.url}) standby`)
      await holds('the artifact on the standby', () => has(second, older))
      expect(read(second, 'keys/coordinator.key')).toBe(read(first, 'keys/coordinator.key'))
      expect(new X509Certificate(read(second, 'keys/tls.crt')).checkIP('127.0.0.1')).toBeDefined()
      const secret = Buffer.from(read(first, 'keys/coordinator.key')).toString('hex')
      expect(
        await query(`select from shared_chunk where position('\\x${secret}'::bytea in data) > 0`),
      ).toEqual([])
      await holds('the agents to reconnect', () =>
        agents.every(({ states }, at) => states.length > (before[at] ?? 0)),
      )
      await agentsAreAt(first)
    })

    test('after a kill the standby takes over, with what was imported and deleted last', async () => {
      second.signal('SIGSTOP')
      const newer = await importFile('v1.35.2+k3s1')
      await site.must('delete', 'artifact', older.slice('artifacts/'.length))
      await first.stop('SIGKILL')
      second.signal('SIGCONT')
      expect(await site.must('get', 'events')).toContain(`${second.url} has taken over from ${first.url}`)
      expect([has(second, older), has(second, newer)]).toEqual([false, true])
      await agentsAreAt(second)
      await expectNoRecovery()
    })

    test('status warns about the lost coordinator, until it is forgotten or back', async () => {
      await holds('the warning', async () => (await site.must('status')).includes("can't take over"))
      expect((await site.drover('delete', 'coordinator', second.url)).stderr).toContain('is running')
      await site.must('delete', 'coordinator', first.url)
      expect(await site.must('status')).not.toContain(first.url)
      await first.serve('standby')
      await holds('the standby', async () => (await site.must('status')).includes(`(${first.url}) standby`))
      await holds('the deletion', () => !has(first, older))
    })

    test('a frozen coordinator loses its hosts, writes nothing when it continues, and becomes a standby', async () => {
      await agentsAreAt(second)
      second.signal('SIGSTOP')
      await site.must('get', 'hosts')
      await agentsAreAt(first)
      const { epoch } = (await first.health()) ?? {}
      // If it still wrote, it would record that its hosts have disconnected.
      const events = "select count(*) from event where said like '%host.offline%'"
      const before = await query(events)
      second.signal('SIGCONT')
      await second.becomes('standby')
      expect(await query(events)).toEqual(before)
      expect(await first.health()).toMatchObject({ code: 200, epoch })
      await expectNoRecovery()
    })

    test('both outlast a crash of PostgreSQL, and say that it is down', async () => {
      await site.postgres.restart({
        crash: true,
        whileDown: async () => {
          for (const machine of [first, second])
            await holds('the failed check', async () =>
              (await machine.run(['health'])).stderr.includes("can't reach PostgreSQL"),
            )
        },
      })
      await site.must('get', 'hosts')
      if ((await first.health())?.code !== 200) [first, second] = [second, first]
      await second.becomes('standby')
      expect([first.isRunning(), second.isRunning()]).toEqual([true, true])
      await agentsAreAt(first)
      await expectNoRecovery()
    })

    test('keys rotated and settings edited on one coordinator are used by its successor', async () => {
      const signing = read(first, 'keys/coordinator.key')
      const tls = read(first, 'keys/tls.key')
      const settings = {
        ...(JSON.parse(read(second, 'config.json')) as object),
        metricsFrom: ['10.9.0.0/24'],
      }
      writeFileSync(join(second.root, 'config.json'), JSON.stringify(settings))
      await holds('the setting', () => read(first, 'config.json').includes('10.9.0.0/24'))
      expect(read(first, 'config.json')).toContain(first.url)
      for (const key of [['tls'], ['signing', '--now']])
        expect((await first.run(['rotate', ...key])).code).toBe(0)
      expect(await first.stop('SIGTERM')).toBe(0)
      await site.must('get', 'hosts')
      expect(read(second, 'keys/coordinator.key')).not.toBe(signing)
      expect(read(second, 'keys/tls.key')).not.toBe(tls)
      await first.serve('standby')
      await holds(
        'the new key',
        () => read(first, 'keys/coordinator.key') === read(second, 'keys/coordinator.key'),
      )
      await holds('the removal of the prepared key', () => !has(first, 'keys/next.key'))
      expect(await first.stop('SIGTERM')).toBe(0)
    })
  },
)
