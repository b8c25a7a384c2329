// A coordinator that has lost a repository gets it back from the copies.
import { globSync, mkdirSync, readdirSync, rmSync } from 'node:fs'
import { basename, join } from 'node:path'
import type { Order } from '@drover/protocol'
import { expect, it, onTestFinished } from 'vitest'
import { drillVolumes } from '../../../packages/coordinator/src/backups/drills/drill-volumes.ts'
import { fetchStateOf } from '../../../packages/coordinator/src/backups/volumes/volume-copies.ts'
import { volumesOf } from '../../../packages/coordinator/src/backups/volumes/volume-state.ts'
import { restartCoordinatorWith } from '../../kit/coordinator/restore-backup.ts'
import { disconnectHost } from '../../kit/coordinator/scripted-host.ts'
import { useVolumeSite } from '../../kit/coordinator/volume-site.ts'

const site = useVolumeSite()
const { fixture, runUntil, volume, findings } = site
const context = () => fixture.coordinator.context
const home = () => context().state.clusters.get('home')
const fetchState = () => fetchStateOf(context().state, home(), context().now())
const copyOn = (name: string) => `${site.roots[name]}/var/lib/drover/volume-backups`
const actionOf = ({ kind, params }: Order) =>
  kind === 'volume.copy' ? (params as { copy: string }).copy : kind
const pass = async (ms: number) => {
  fixture.coordinator.clock.advance(ms)
  await site.awaitIdle()
}

/** Returns the backups. Of the hosts, only `holders` keep their copies. */
const loseRepository = async (holders = ['node-1', 'node-2']) => {
  await site.apply('volumeBackups: true')
  await runUntil(async () => (await volume()).state === 'saved')
  const { backups } = await site.backUp()
  await site.awaitCopies()
  const lost = [
    site.repository(),
    ...['node-1', 'node-2'].filter((one) => !holders.includes(one)).map(copyOn),
  ]
  await site.restart(() =>
    restartCoordinatorWith(fixture, () => lost.forEach((folder) => rmSync(folder, { recursive: true }))),
  )
  return backups
}

/** Breaks the hosts' transfers of these kinds. Returns the steps that the hosts start from now on. */
const breakTransfers = (...actions: readonly string[]) => {
  const started: string[] = []
  site.before = (order) => {
    started.push(actionOf(order))
    site.beforeCopiedFile = () => {
      if (actions.includes(actionOf(order))) throw new Error('the connection was reset')
    }
  }
  return started
}

const addTarget = async () => {
  const url = join(fixture.coordinator.root, '..', `${basename(fixture.coordinator.root)}-target`)
  mkdirSync(url)
  onTestFinished(() => rmSync(url, { recursive: true }))
  await site.drover(`backup target add nas ${url}`)
}

it('lists the backups before their data, and does nothing else until that has arrived, even after a restart', async () => {
  const backups = await loseRepository()
  const started = breakTransfers('leave')
  await runUntil(() => fetchState().failure)
  expect([(await volume()).backups, readdirSync(`${site.repository()}/data`)]).toEqual([backups, []])

  await site.restart(restartCoordinatorWith)
  for (const hours of [0, 25, 25]) await pass(hours * 3_600_000)
  expect(fetchState()).toMatchObject({ areRecordsKnown: true, isComplete: false })
  expect(new Set(started.filter((one) => /^(?:volume\.|update|remove)/.test(one)))).toEqual(new Set())
  expect(volumesOf(context().state, home())).toMatchObject({ checked: null, needsRepair: false })
  expect([(await volume()).backups, await findings()]).toEqual([
    backups,
    ['asks finding.volume-fetch-failed'],
  ])
  expect((await site.api('DELETE /api/v1/clusters/home/volumes/shop/data/backups')).status).toBe(409)
  const drill = await drillVolumes({ context: context(), cluster: home(), signal: site.stop.signal })
  expect(drill).toEqual({
    outcome: 'skipped',
    reason: expect.stringContaining('still being fetched') as string,
  })

  breakTransfers()
  await pass(60_000)
  expect(fetchState()).toMatchObject({ isComplete: true, failure: null })
  await runUntil(async () => (await volume()).backups[0].id !== backups[0].id)
})

it("doesn't take a failed transfer of the records for a lack of backups, and tries again within seconds", async () => {
  await loseRepository(['node-2'])
  breakTransfers('records')
  await site.awaitIdle()
  expect(fetchState()).toMatchObject({
    areRecordsKnown: false,
    failure: expect.stringMatching(/from node-2: .*the connection was reset/) as string,
  })
  expect((await site.list()).recovering).toBe(true)
  breakTransfers()
  await pass(5000)
  expect(fetchState().isComplete).toBe(true)
})

it.each([
  ['a host', ['node-2']],
  ['a target', []],
])('lists the backups in %s although the disk is too small, and says what they need', async (_, holders) => {
  if (holders.length === 0) await addTarget()
  const backups = await loseRepository(holders)
  Object.assign(context(), { freeBytes: async () => 0 })
  await runUntil(() => fetchState().failure)
  await pass(3 * 86_400_000)
  expect(fetchState()).toMatchObject({
    areRecordsKnown: true,
    isComplete: false,
    failure: expect.stringMatching(/has 0 MB free for volume backups and needs \d+ MB/) as string,
  })
  expect([(await volume()).backups, await findings()]).toEqual([
    backups,
    ['asks finding.volume-fetch-failed'],
  ])
  Object.assign(context(), { freeBytes: async () => 10 ** 15 })
  fixture.coordinator.clock.advance(60_000)
  await runUntil(() => fetchState().isComplete)
})

it('waits for the only host with a copy while it is unreachable, but not once it is declared lost', async () => {
  await loseRepository(['node-2'])
  const [, holder] = fixture.site.hosts
  await disconnectHost(fixture.coordinator, holder)
  await site.awaitIdle()
  expect(fetchState()).toMatchObject({ areRecordsKnown: false, failure: null })
  await pass(3_600_000)
  expect(fetchState()).toMatchObject({
    areRecordsKnown: false,
    failure: "the volume backups can't be fetched from node-2: it is unreachable",
  })
  Object.assign(home().resolved, { lost: { [holder.id]: {} } })
  expect(fetchState()).toMatchObject({ areRecordsKnown: true, isComplete: true, failure: null })
})

it("doesn't wait for an unreachable host if another has a copy", async () => {
  const backups = await loseRepository()
  await disconnectHost(fixture.coordinator, fixture.site.hosts[1])
  await site.awaitIdle()
  expect([fetchState().isComplete, (await volume()).backups]).toEqual([true, backups])
})

it('counts a backup as incomplete once every copy has answered without it', async () => {
  const backups = await loseRepository()
  for (const path of globSync(
    Object.values(site.roots).map((root) => `${root}/**/snapshots/${backups[0].id}*`),
  ))
    rmSync(path)
  await runUntil(() => fetchState().isComplete)
  expect((await volume()).backups).toContainEqual(backups[1])
  expect((await volume()).backups).not.toContainEqual(backups[0])
})
