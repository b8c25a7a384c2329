import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { RunResponseSchema } from '@drover/protocol'
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest'
import { type ExecResult, stdoutOrThrow } from './command.ts'
import { countFakeK3sEvents, readFakeK3sEvents } from './drover/ledger.ts'
import {
  readStepJournals,
  killAgent,
  waitForJournalRecord,
  type JournalTrigger,
  runsK3s,
  type AgentProcess,
} from './drover/journal-triggers.ts'
import { listResources, openSite, type Site } from './drover/site.ts'
import type { Host } from './host.ts'
import { skipOrFail } from './skip-or-fail.ts'
import { until } from './until.ts'

const example = fileURLToPath(new URL('../../deploy/examples/small.yaml', import.meta.url))
const LEDGER = '/var/lib/k3s-double/ledger.jsonl'
const SETTINGS = '/etc/k3s-double.json'
const DATABASE = 'var/lib/rancher/k3s/server/db/state.db'
const STARTED_ONCE = [
  { initialised: 1, start: 1, wiped: 0 },
  { initialised: 0, start: 1, wiped: 0 },
]
/** Only servers get manifests and a snapshot schedule. */
const STEPS_OF = {
  one: ['binary.install', 'k3s.config', 'manifests.set', 'k3s.start', 'schedule.set'],
  two: ['binary.install', 'k3s.config', 'k3s.start'],
} as const

// Only the fake k3s records its starts and can simulate faults. With real k3s, these tests check just that
// the run finishes with every step done once.
describe.skipIf(skipOrFail())('cluster creation converges when processes are killed', () => {
  let site: Site
  let one: Host
  let two: Host
  let since = 0
  let spec = ''

  beforeAll(async () => {
    site = await openSite({ name: 'kills', hosts: { one: 'server', two: 'worker' } })
    one = site.lab.host('one')
    two = site.lab.host('two')
    spec = site.spec('small', readFileSync(example, 'utf8').replace('v1.36.2+k3s1', 'VERSION'))
  })
  afterAll(async () => {
    await site.close()
  })
  beforeEach(async () => {
    for (const host of [one, two]) await host.must(`rm -f ${LEDGER}`)
    await configureStandIn({ apiMs: 2500 })
    since = Date.now()
  })
  afterEach(async () => {
    await site.must(['delete', 'cluster', 'home', '--confirm', 'home', '--wait'], { timeoutMs: 200_000 })
  })

  const configureStandIn = (values: Readonly<Record<string, unknown>>): Promise<void> =>
    one.writeFile(SETTINGS, JSON.stringify(values))
  const apply = (): Promise<ExecResult> =>
    site.drover(['apply', '-f', spec, '--yes', '--wait'], { timeoutMs: 280_000 })
  const waitForRecord = (
    host: Host,
    kind: JournalTrigger['kind'],
    type: JournalTrigger['type'],
  ): ReturnType<typeof waitForJournalRecord> => waitForJournalRecord({ host, kind, type, since })
  const kill = (host: Host, victim: AgentProcess): void => {
    if (killAgent(site.lab.name, host, victim) === 0)
      throw new Error(`there was no ${victim} on ${host.name} to kill`)
  }
  const hasK3sStarted = (host: Host): boolean =>
    site.k3s.isReal
      ? runsK3s(site.lab.name, host)
      : readFakeK3sEvents(host).some((line) => line.event === 'start')
  const waitForK3sStart = (host: Host): Promise<true> =>
    until(`k3s to begin on ${host.name}`, () => (hasK3sStarted(host) ? true : null), {
      everyMs: 3,
      limitMs: 120_000,
    })
  /**
   * Returns how often k3s was initialised, started and wiped on each host, as recorded by the fake k3s. Real
   * k3s has no such record.
   */
  const starts = (): ReturnType<typeof countFakeK3sEvents>[] | 'no ledger' =>
    site.k3s.isReal ? 'no ledger' : [countFakeK3sEvents(one), countFakeK3sEvents(two)]

  /**
   * Checks for the same result as without faults: one initialisation, every step done exactly once and both
   * nodes Ready.
   */
  const expectConverged = async (applied: ExecResult): Promise<void> => {
    stdoutOrThrow(['drover apply'], applied)
    const [run] = await listResources(site, 'runs', RunResponseSchema)
    expect(run?.state).toBe('done')
    expect(
      run?.orders
        .map((order) => `${order.kind} ${order.host} ${String(order.attempt)} ${order.state}`)
        .toSorted(),
    ).toEqual(
      Object.entries(STEPS_OF)
        .flatMap(([host, kinds]) => kinds.map((kind) => `${kind} ${host} 1 done`))
        .toSorted(),
    )
    if (!site.k3s.isReal)
      expect([countFakeK3sEvents(one).initialised, countFakeK3sEvents(two).initialised]).toEqual([1, 0])
    for (const [host, kinds] of [
      [one, STEPS_OF.one],
      [two, STEPS_OF.two],
    ] as const) {
      const mine = readStepJournals(host, since).filter(({ kind }) => kind !== 'kubeconfig.read')
      expect(
        mine.map(
          ({ kind, records }) => `${kind} ${String(records.filter(({ type }) => type === 'DONE').length)}`,
        ),
      ).toEqual(kinds.map((kind) => `${kind} 1`))
    }
    const kubeconfig = join(site.adminDir, 'home.yaml')
    writeFileSync(kubeconfig, await site.must(['kubeconfig', 'home', '--admin-kubeconfig']), { mode: 0o600 })
    expect((await site.kubectl(kubeconfig, 'get', 'nodes')).match(/^(?:one|two) +Ready/gm)).toHaveLength(2)
    expect((await site.drover(['apply', '-f', spec])).stdout).toContain('Nothing to do')
  }

  test('cluster creation completes when the Drover agent is killed before, during and after a step', async () => {
    const applied = apply()
    await waitForRecord(one, 'binary.install', 'RECEIVED')
    kill(one, 'run')
    await waitForRecord(two, 'k3s.config', 'APPLYING')
    kill(two, 'run')
    await waitForK3sStart(one)
    kill(one, 'run')
    await waitForRecord(two, 'k3s.start', 'DONE')
    kill(two, 'run')
    await expectConverged(await applied)
    expect(['no ledger', STARTED_ONCE]).toContainEqual(starts())
  })

  test("cluster creation completes when a step's process is killed, for each kind of step", async () => {
    const applied = apply()
    await waitForRecord(one, 'binary.install', 'RECEIVED')
    await until('the first child', () => (killAgent(site.lab.name, one, 'run-step') > 0 ? true : null), {
      everyMs: 3,
    })
    await waitForRecord(two, 'k3s.config', 'APPLYING')
    killAgent(site.lab.name, two, 'run-step')
    const { records } = await waitForRecord(one, 'k3s.start', 'APPLYING')
    expect(records.map(({ type }) => type)).toEqual(['RECEIVED', 'CHECKED', 'APPLYING'])
    kill(one, 'run-step')
    await waitForK3sStart(one)
    await until('the next child', () => (killAgent(site.lab.name, one, 'run-step') > 0 ? true : null), {
      everyMs: 3,
    })
    await expectConverged(await applied)
    expect(['no ledger', STARTED_ONCE]).toContainEqual(starts())
    const start = readStepJournals(one, since).find(({ kind }) => kind === 'k3s.start')
    expect(start?.records.filter(({ type }) => type === 'CHECKED').length).toBeGreaterThan(1)
    expect(
      start?.records.at(-1)?.type === 'ACKED' ? start.records.at(-2) : start?.records.at(-1),
    ).toMatchObject({ type: 'DONE', recovered: true })
  })

  test('cluster creation completes when the coordinator is killed after approval and after a step ends', async () => {
    const applied = apply()
    await waitForRecord(one, 'binary.install', 'RECEIVED')
    await restartCoordinator()
    await waitForRecord(two, 'k3s.config', 'DONE')
    await restartCoordinator()
    await expectConverged(await applied)
    expect(['no ledger', STARTED_ONCE]).toContainEqual(starts())
  })

  test('steps and k3s keep running while the coordinator is down, and the run resumes when it returns', async () => {
    const applied = apply()
    await waitForK3sStart(one)
    await site.killCoordinator()
    await waitForRecord(one, 'k3s.start', 'DONE')
    await until('the agent to notice', async () =>
      (await one.must('cat /run/drover/agent-state.json')).includes('"connecting"') ? true : null,
    )
    expect(await one.must('systemctl is-active k3s')).toBe('active\n')
    await site.startCoordinator()
    const ended = await applied
    expect(ended.stderr).toContain('the hosts continue, and this command retries every second')
    await expectConverged(ended)
    expect(['no ledger', STARTED_ONCE]).toContainEqual(starts())
  })

  test("cluster creation survives a power cut during the server's first start and initialises once", async () => {
    await configureStandIn({ apiMs: 500, firstStart: 'etcd', dieAt: 'before-bootstrap-save' })
    const applied = apply()
    const isCut = (): boolean =>
      site.k3s.isReal
        ? existsSync(join(one.root, DATABASE))
        : readFakeK3sEvents(one).some((line) => line.event === 'died')
    await until('the database to be begun', () => (isCut() ? true : null), { everyMs: 3, limitMs: 120_000 })
    await one.powerCut()
    await one.boot()
    await expectConverged(await applied)
    const start = readStepJournals(one, since).find(({ kind }) => kind === 'k3s.start')
    expect(start?.records.find(({ type }) => type === 'DONE')).toMatchObject({ recovered: true })
    if (site.k3s.isReal) return // The remaining checks are about Drover repairing the datastore, which real k3s on SQLite doesn't need.
    expect(start?.records.find(({ type }) => type === 'DONE')).toMatchObject({ result: { cured: true } })
    expect(readFakeK3sEvents(one).filter(({ event }) => event === 'ready')).toHaveLength(1)
    expect(await one.must('cat /proc/sys/kernel/random/boot_id; ls /var/lib/rancher/k3s/server')).toMatch(
      /db\.aside-ord-/,
    )
  })

  const restartCoordinator = async (): Promise<void> => {
    await site.killCoordinator()
    await site.startCoordinator()
  }
})
