import type { ChildProcess } from 'node:child_process'
import {
  closeSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  chmodSync,
  openSync,
  readFileSync,
  rmSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { RunResponseSchema, type SnapshotResponse, SnapshotResponseSchema } from '@drover/protocol'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { startPostgres, type TestPostgres } from '../kit/postgres/index.ts'
import type { ExecResult } from './command.ts'
import { readStepJournals, type StepJournal } from './drover/journal-triggers.ts'
import { type K3sBinary, nextK3sBinary } from './drover/k3s-binary.ts'
import { ensureSharedReleaseBuild } from './drover/release.ts'
import { listResources, openSite, type Site } from './drover/site.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const HOSTS = ['one', 'two'] as const
const SLOW = { timeoutMs: 600_000 }

const requireSuccess = ({ code, stderr }: ExecResult): void => {
  if (code !== 0) throw new Error(stderr)
}

const specOf = (version: string): string =>
  `cluster: home
k3s: { version: ${version}, origin: cache }
servers: { names: [one] }
agents: { names: [two] }
options: { disable: [coredns, local-storage, metrics-server, servicelb, traefik] }
`

describe.skipIf(skipOrFail())('a server and an agent whose coordinator has a standby', () => {
  let site: Site
  let postgres: TestPostgres
  let next: K3sBinary
  let sockets = ''
  let release = ''
  let second: ChildProcess | undefined
  const secondRoot = (): string => join(site.adminDir, 'standby')
  const coordinator = (root: string, args: readonly string[], stdin: string) =>
    site.lab.admin.exec(
      [join(release, 'node'), join(release, 'coordinator.mjs'), ...args, '--database-url-file', '-'],
      {
        env: { DROVER_HOME: root },
        stdin,
      },
    )
  const states = async (): Promise<string> =>
    (
      JSON.parse(await site.must(['get', 'coordinators', '-o', 'json'])) as {
        state: string
        urls: string[]
      }[]
    )
      .map(({ state, urls }) => `${String(urls).slice(-4)} ${state}`)
      .join(', ')
  const awaitStates = (wanted: RegExp) =>
    until(`coordinators ${String(wanted)}`, async () => wanted.exec(await states()), { saw: states })
  const apply = (version: string) =>
    site.must(['apply', '-f', site.spec('home', specOf(version)), '--yes', '--wait'], SLOW)
  const stepsOf = (name: string, kind: string, since: number) =>
    readStepJournals(site.lab.host(name), since).filter((step) => step.kind === kind)
  const awaitStep = (kind: string, since: number) =>
    until(`${kind} on the server`, () => stepsOf('one', kind, since)[0] ?? null, {
      limitMs: 300_000,
      everyMs: 50,
    })
  /** A download fails, and is retried, if no coordinator serves the file for a while. */
  const isNoFailedDownload = ({ records }: StepJournal): boolean =>
    !records.some((record) => record.type === 'FAILED' && JSON.stringify(record).includes('binary.origin'))
  const expectEachStepOnce = async (since: number): Promise<void> => {
    for (const kind of ['binary.install', 'k3s.start'])
      expect(HOSTS.map((name) => stepsOf(name, kind, since).filter(isNoFailedDownload).length)).toEqual([
        1, 1,
      ])
    expect((await listResources(site, 'runs', RunResponseSchema))[0]?.state).toBe('done')
    expect(JSON.parse(await site.must(['recovery', '-o', 'json']))).toMatchObject({ held: false })
  }
  const startSecond = (): void => {
    const log = openSync(join(site.adminDir, 'standby.log'), 'a')
    second = site.lab.spawnAdmin([join(release, 'node'), join(release, 'coordinator.mjs'), 'serve'], {
      env: { ...process.env, DROVER_HOME: secondRoot() },
      stdio: ['ignore', log, log],
    })
    closeSync(log)
  }

  beforeAll(async () => {
    // The lab's machines have their own networks, so they reach PostgreSQL through a Unix socket.
    sockets = mkdtempSync(join(tmpdir(), 'drover-pg-socket-'))
    chmodSync(sockets, 0o777)
    postgres = await startPostgres({ settings: { unix_socket_directories: sockets } })
    const url = `${postgres.url}?host=${sockets}`
    site = await openSite({ name: 'failover', hosts: { one: 'server', two: 'worker' } })
    release = await ensureSharedReleaseBuild(join(site.adminDir, 'out'))
    next = await nextK3sBinary(join(site.adminDir, 'next'), site.k3s)
    await site.killCoordinator()
    const firstRoot = join(site.adminDir, 'coordinator')
    await coordinator(firstRoot, ['migrate'], url).then(requireSuccess)
    await site.startCoordinator()
    mkdirSync(secondRoot())
    const address = ['--advertise', site.url.replace(/8443$/, '8444'), '--listen', '0.0.0.0:8444']
    const kek = ['--kek-file', join(firstRoot, 'keys/kek')]
    await coordinator(secondRoot(), ['standby', ...address, ...kek], url).then(requireSuccess)
    startSecond()
    await awaitStates(/8443 active, 8444 standby/)
  }, 900_000)
  afterAll(async () => {
    second?.kill('SIGKILL')
    await site.close()
    await postgres.stop()
    rmSync(sockets, { recursive: true, force: true })
  })

  test('a crash of PostgreSQL during a run only pauses it', async () => {
    const since = Date.now()
    const crash = awaitStep('binary.install', since).then(() => postgres.restart({ crash: true }))
    await Promise.all([apply(site.k3s.version), crash])
    await expectEachStepOnce(since)
    expect(second?.exitCode).toBeNull()
    if ((await awaitStates(/(844.) active, 844. standby/))[1] === '8443') return
    second?.kill('SIGKILL')
    await awaitStates(/8443 active/)
    startSecond()
    await awaitStates(/8443 active, 8444 standby/)
  })

  test('the standby finishes an upgrade after a kill, while --wait goes on, and does nothing twice', async () => {
    await site.must(['artifacts', 'import', next.path, '--version', next.version], SLOW)
    const since = Date.now()
    await Promise.all([apply(next.version), awaitStep('k3s.start', since).then(site.killCoordinator)])
    await expectEachStepOnce(since)
    expect(await states()).toBe('8444 active, 8443 offline')
  })

  test("a frozen coordinator's successor restores its backup, and the frozen one returns as a standby", async () => {
    const snapshot = (
      JSON.parse(await site.must(['snapshot', 'create', 'home', '-o', 'json'], SLOW)) as { name: string }
    ).name
    const awaitSnapshot = (what: string, holds: (one: SnapshotResponse) => boolean) =>
      until(
        what,
        async () => {
          const listed = await listResources(site, 'snapshots', SnapshotResponseSchema)
          return listed.find((one) => one.name === snapshot && holds(one)) ?? null
        },
        { limitMs: 120_000 },
      )
    await awaitSnapshot('the backup', ({ copied }) => copied !== null)
    rmSync(join(site.lab.host('one').root, 'var/lib/drover/snapshots', snapshot), { recursive: true })
    await awaitSnapshot('a snapshot that only the coordinator has', ({ host }) => host === null)
    await site.startCoordinator()
    await awaitStates(/8444 active, 8443 standby/)
    const since = Date.now()
    await site.must(['restore', 'home', '--snapshot', snapshot, '--confirm', 'home'], SLOW)
    second?.kill('SIGSTOP')
    await awaitStates(/8443 active/)
    await until(
      'the restore',
      async () => ((await listResources(site, 'runs', RunResponseSchema))[0]?.state === 'done' ? true : null),
      {
        limitMs: 600_000,
        saw: () => site.must(['status']),
      },
    )
    second?.kill('SIGCONT')
    await awaitStates(/8443 active, 8444 standby/)
    expect(stepsOf('one', 'k3s.restore', since)).toHaveLength(1)
    expect(readFileSync(join(site.adminDir, 'standby.log'), 'utf8')).toContain('restarting as a standby')
  })

  test('hosts and the CLI follow keys that were rotated right before a failover', async () => {
    await site.coordinatorCli('rotate', 'tls')
    await site.coordinatorCli('rotate', 'signing', '--now')
    await until('the new key on the standby', () => existsSync(join(secondRoot(), 'keys/next.key')) || null)
    await site.killCoordinator()
    await site.must(['snapshot', 'create', 'home'], SLOW)
    expect(await states()).toBe('8444 active, 8443 offline')
    expect(readFileSync(join(secondRoot(), 'keys/succession'), 'utf8')).not.toBe('')
  })
})
