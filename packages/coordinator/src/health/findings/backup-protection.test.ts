import { formatMessage } from '@drover/protocol'
import { backupSeederOf } from '@drover/test/kit/coordinator/backup-locations.ts'
import { disconnectHost } from '@drover/test/kit/coordinator/scripted-host.ts'
import { useHealth } from '@drover/test/kit/coordinator/use-health.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { beforeEach, expect, it } from 'vitest'
import { COORDINATOR_BACKUP_TASK } from '../../fleet/state/tasks.ts'
import { runTask } from '../../fleet/task-runner.ts'
import { findCoordinatorFindings } from './coordinator-findings.ts'

const MINUTE = 60
const DAY = 86_400
const fixture = useSite()
const { alerts, api, host, pass, roots, summaries } = useHealth(fixture)
const seed = backupSeederOf(fixture)

const ownFindings = async () =>
  (await findCoordinatorFindings(fixture.coordinator.context)).filter(
    ({ said }) => !/token|recovery-key/.test(said.code),
  )
/** Returns the cluster's root causes, its notes, and the coordinator's findings. */
const after = async (seconds: number): Promise<readonly string[]> => {
  await pass(seconds)
  const notes = (await api('GET /api/v1/clusters/home')).text.match(
    /(?<="note","said":\{"code":"finding\.)(?:backup|drill)[\w-]+/g,
  )
  return [
    ...(await roots()).map(({ reason }) => reason),
    ...(notes ?? []),
    ...(await ownFindings()).map(({ level, said }) => `${level} ${said.code.replace('finding.', '')}`),
  ]
}

beforeEach(async () => {
  fixture.admin = await fixture.coordinator.token('admin', {
    expiresAt: fixture.coordinator.clock.now() + 99e3 * DAY,
  })
  await fixture.startRun()
  await fixture.until('done')
})

it('a backup with one location is a fault after 20 minutes without progress, until it is copied', async () => {
  const backUp = () => [seed.backUp('home'), seed.backUp(null)]
  seed.place(['node-2'])
  const first = backUp()
  expect([await after(1), await after(15 * MINUTE)]).toEqual([[], []])
  seed.holder('node-2', first)
  const second = backUp()
  expect([await after(1), await after(15 * MINUTE), await after(6 * MINUTE)]).toEqual([
    [],
    [],
    ['OneLocation', 'asks coordinator-one-location'],
  ])
  expect((await summaries())[0].sentence).toMatch(
    /only one location: .* reached node-2.*drover get backups home/,
  )
  seed.holder('node-2', second)
  expect(await after(1)).toEqual([])
})

it('of several backups from the same moment, one with a second location is enough', async () => {
  seed.place(['node-2'])
  const backups = ['a', 'b', 'c'].map((suffix) => seed.backUp('home', { suffix }))
  seed.holder('node-2', [...backups.slice(1, 2), seed.backUp(null)])
  expect([await after(1), await after(21 * MINUTE)]).toEqual([[], []])
})

it('a member that holds the copies and is unreachable causes one alert', async () => {
  seed.place(['node-2'])
  for (const owner of ['home', null]) seed.backUp(owner)
  await disconnectHost(fixture.coordinator, host('node-2'))
  await after(1)
  expect([await after(21 * MINUTE), await alerts()]).toEqual([
    ['HostUnreachable', 'note coordinator-one-location'],
    ['silent'],
  ])
})

it('a single machine gets only a note', async () => {
  for (const owner of ['home', null]) seed.backUp(owner)
  seed.place([])
  await after(1)
  expect(await after(30 * MINUTE)).toEqual(['backup-no-other-host', 'note coordinator-no-other-host'])
})

it('a target is behind only for its own clusters, and gets the time that its bandwidth needs', async () => {
  seed.backUp('home')
  seed.target([], { clusters: ['other'] })
  expect([await after(1), await after(30 * MINUTE)]).toEqual([[], []])
  seed.target([], { bandwidth: 1 })
  expect([await after(1), await after(30 * MINUTE), await after(10 * MINUTE)]).toEqual([
    [],
    [],
    ['TargetBehind', 'asks target-behind'],
  ])
})

it("the coordinator's backup in a target is reported if no recovery key opens it", async () => {
  seed.target([seed.backUp(null, { recipients: [] })])
  expect([await after(1), await after(21 * MINUTE)]).toEqual([[], ['asks coordinator-backup-locked']])
})

it('a failed drill is a fault until one passes, and skipped ones only after drills used to pass', async () => {
  await seed.drill('skipped', { reason: 'no memory' })
  expect(await after(20 * DAY)).toEqual(['drill-skipped'])
  await seed.drill('failed', { reason: 'it is damaged' })
  await seed.drill('skipped')
  expect(await after(1)).toEqual(['DrillFailed'])
  await seed.drill('passed')
  expect(await after(1)).toEqual([])
  expect((await summaries())[0].sentence).toMatch(/^home is healthy: .*, restore proved at \d\d:\d\d UTC\.$/)
  await seed.drill('skipped')
  expect([await after(13 * DAY), await after(2 * DAY)]).toEqual([['drill-skipped'], ['DrillOverdue']])
})

it("a drill that hasn't started a day after it was due is overdue", async () => {
  seed.backUp('home')
  expect([await after(DAY / 2), await after(DAY), await after(21 * MINUTE)]).toEqual([
    [],
    [],
    ['DrillOverdue'],
  ])
})

it("the coordinator's failing backup is reported once, with its cause", async () => {
  const run = () => Promise.reject(new Error('the disk is full'))
  await runTask(fixture.coordinator.context, { name: COORDINATOR_BACKUP_TASK, summary: '', everyMs: 1, run })
  await pass(6 * MINUTE)
  expect((await ownFindings()).map(({ said }) => formatMessage(said))).toEqual([
    "the coordinator isn't backing up its own state: the disk is full",
  ])
})
