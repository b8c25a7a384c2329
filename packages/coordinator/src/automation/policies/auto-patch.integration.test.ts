import type { Json } from '@drover/protocol'
import { enableInspections } from '@drover/test/kit/coordinator/inspecting-host.ts'
import {
  apply,
  approved,
  context,
  create,
  DAY,
  drover,
  fixture,
  hostOf,
  HOUR,
  importRelease,
  MINUTE,
  NEW,
  NEWER,
  OLD,
  reconnect,
  restore,
  runId,
  runs,
  settle,
  statusOf,
  tick,
  tickInWindow,
  upstream,
  usePatchFleet,
  useUpstream,
  writeSpecs,
} from '@drover/test/kit/coordinator/patch-fleet.ts'
import { copyDatabaseManually, restartAsTakeover } from '@drover/test/kit/coordinator/restore-backup.ts'
import { processOrders } from '@drover/test/kit/coordinator/scripted-host.ts'
import { failing } from '@drover/test/kit/coordinator/use-health.ts'
import { expect, it } from 'vitest'
import { runTask } from '../../fleet/task-runner.ts'
import { AUTO_PATCH_TASK } from './tasks.ts'

usePatchFleet()

it('a release is installed in the first window after its wait, and the old file then changes nothing', async () => {
  await create()
  const since = context().now()
  const waiting = { state: 'waiting', version: NEW, since, installAt: fixture.opensAt + 2 * DAY }
  expect(await statusOf()).toMatchObject(waiting)
  expect(await drover('status edge-1')).toMatch(
    /edge-1 is healthy.*k3s1, first seen on .* will replace \S+ on /,
  )
  await fixture.fleet.restart()
  useUpstream()
  expect(await statusOf()).toMatchObject({ state: 'unknown' })
  await tickInWindow(1)
  await tick(DAY - HOUR)
  expect([await statusOf(), approved()]).toMatchObject([waiting, [OLD]])
  await tickInWindow(2)
  expect(await statusOf()).toMatchObject({ state: 'installing', version: NEW, since })
  await settle()
  expect([runs(), await statusOf()]).toMatchObject([NEW, { state: 'current' }])
  expect(await drover('get runs edge-1 -o wide')).toContain('upgrade.autoPatch in the spec')
  expect(await drover('get spec edge-1')).toContain('# mine')
  expect(await apply()).toContain('Nothing to do')
  expect(await apply({ more: 'tlsSans: [a.example]' })).toContain(`edge-1 keeps k3s ${NEW}`)
  expect([runs(), approved()]).toEqual([NEW, [NEW]])
})

it('nonsense from the channel installs nothing and is named, and a newer release starts the wait again', async () => {
  await create()
  const answers = [
    ['<html>Hotel</html>', 'it answered with a web page'],
    ['/elsewhere', 'it answered with a web page'],
    ['v1.36.4-rc1+k3s1', 'it named no release'],
    ['/tag/v1.37.0+k3s1', 'it named v1.37.0+k3s1, a release of another minor version'],
    ['v1.36.2+k3s1', `names k3s v1.36.2+k3s1, which is older than ${OLD}`],
  ] as const
  const levels = []
  for (const [day, [answer, text]] of answers.entries()) {
    upstream.answer = answer
    await tickInWindow(2 + day)
    const status = await statusOf()
    expect([status.text, approved()]).toEqual([expect.stringContaining(text), [OLD]])
    levels.push(status.level)
  }
  expect(levels).toEqual(['note', 'asks', 'asks', 'asks', 'note'])
  upstream.answer = NEWER
  await tickInWindow(7)
  expect(await statusOf()).toMatchObject({ state: 'waiting', version: NEWER, since: context().now() })
})

it('a release that the user rolled back stays skipped after a database restore, and the next one follows', async () => {
  await create(1, { version: "'1.36'" })
  const backup = await copyDatabaseManually(fixture.fleet)
  await tickInWindow(2)
  await settle()
  expect(await apply({ autoPatch: 'off' })).toContain(`takes edge-1 back from k3s ${NEW} to ${OLD}`)
  await apply({ version: "'1.36'" })
  await tickInWindow(3)
  expect([runs(), await statusOf()]).toMatchObject([OLD, { state: 'skipped', version: NEW }])
  await restore(backup)
  await drover('recovery confirm --yes')
  await tickInWindow(4)
  expect([approved(), await statusOf()]).toMatchObject([[OLD], { state: 'skipped' }])
  upstream.answer = NEWER
  await tick(HOUR)
  await tickInWindow(7)
  expect(approved()).toEqual([NEWER])
})

it('a database from before a patch release holds the policy, and applying downgrades nothing', async () => {
  await create()
  const backup = await copyDatabaseManually(fixture.fleet)
  await tickInWindow(2)
  await settle()
  await restore(backup)
  await tickInWindow(3)
  expect([approved(), (await statusOf()).text]).toEqual([[OLD], expect.stringContaining('recovery confirm')])
  expect(await drover('apply edge-1 --yes')).toContain(`keeps k3s ${NEW}`)
  await settle()
  expect([runs(), approved()]).toEqual([NEW, [NEW]])
})

it('a takeover keeps the day on which a release was first seen, and installs it only once confirmed', async () => {
  await create()
  const since = context().now()
  await restartAsTakeover(fixture.fleet).then(reconnect)
  await tickInWindow(2)
  expect([approved(), (await statusOf()).text]).toEqual([[OLD], expect.stringContaining('recovery confirm')])
  await drover('recovery confirm --yes')
  await tickInWindow(3)
  expect(await statusOf()).toMatchObject({ state: 'installing', version: NEW, since })
})

it('a cancelled upgrade never starts again, not even from an older database, unless the spec names it', async () => {
  await create()
  const backup = await copyDatabaseManually(fixture.fleet)
  await tickInWindow(2)
  await drover(`cancel ${runId()}`)
  await tickInWindow(3)
  expect([runs(), await statusOf()]).toMatchObject([OLD, { state: 'stopped' }])
  await restore(backup)
  await drover('recovery confirm --yes')
  await tickInWindow(4)
  expect([approved(), await statusOf()]).toMatchObject([[OLD], { state: 'skipped' }])
  expect(await apply({ version: NEW })).toContain('was rolled back on edge-1 before, or its run has stopped')
  expect(runs()).toBe(NEW)
})

it('nothing starts during a rollout or a reboot, on an unhealthy cluster, or with other changes', async () => {
  await create()
  const expectBlocked = async (day: number, text: string): Promise<void> => {
    await tickInWindow(day)
    expect([await statusOf(), approved()]).toMatchObject([
      { state: 'blocked', text: expect.stringContaining(text) as string },
      [OLD],
    ])
  }
  writeSpecs({ more: 'tlsSans: [a.example]' })
  await fixture.fleet.disconnect('edge-1')
  const [rollout = ''] = /ro-\w+/.exec(await drover(`apply -f ${fixture.fleet.folder} --yes`)) ?? []
  await expectBlocked(2, `is in rollout ${rollout}`)
  await drover(`rollout cancel ${rollout}`)
  await fixture.fleet.connect('edge-1')

  hostOf().health = { k3s: failing('K3sExited') }
  await fixture.fleet.step()
  await expectBlocked(3, "the cluster isn't healthy")
  await tick(10 * MINUTE)
  expect(await statusOf()).toMatchObject({ level: 'asks' })
  delete hostOf().health
  await settle()

  const { facts } = hostOf()
  // The conditions notice a change only after the next round.
  await fixture.fleet.step(DAY)
  hostOf().facts = { ...facts, schedule: '[]' }
  await processOrders(fixture.fleet.coordinator, hostOf(), fixture.fleet.site('edge-1').nodes)
  await runTask(context(), AUTO_PATCH_TASK)
  expect([(await statusOf()).text, approved()]).toEqual([
    expect.stringContaining('more than the upgrade'),
    [OLD],
  ])
  hostOf().facts = facts
  await settle()

  await drover('reboot edge-1 --yes')
  await drover(`pause ${runId()}`)
  await expectBlocked(5, `run ${runId()} has stopped: continue it with drover resume ${runId()}`)
})

it('a cluster on the cache asks no channel, and takes only a binary that the checksums confirm', async () => {
  await create(1, { version: `${OLD}, origin: cache`, autoPatch: '{ after: 0h }' })
  expect((await statusOf()).text).toContain("the coordinator's cache has none after")
  await importRelease(NEW, 'b'.repeat(64))
  await tickInWindow(0)
  expect([approved(), (await statusOf()).text]).toEqual([[OLD], expect.stringContaining('only an admin')])
  await importRelease(NEWER)
  await importRelease('v1.37.0+k3s1')
  await tickInWindow(1)
  expect([approved(), upstream.asked]).toEqual([[NEWER], 0])
})

it('a release whose Traefik chart is unknown is installed only if the cluster has no values for it', async () => {
  await create()
  upstream.answer = 'v1.36.99+k3s1'
  await tick(HOUR)
  const answer = (report: Json | Error): void =>
    enableInspections(fixture.fleet.coordinator, hostOf().id, (topic) =>
      topic === 'traefik-values' ? report : new Error('not scripted'),
    )
  answer({ isConfigured: true, dropped: [] })
  await tickInWindow(3)
  expect([(await statusOf()).text, approved()]).toEqual([expect.stringContaining("hasn't compared"), [OLD]])
  answer(new Error('the API is down'))
  await tickInWindow(4)
  expect([(await statusOf()).text, approved()]).toEqual([expect.stringContaining("Traefik's values"), [OLD]])
  answer({ isConfigured: false, dropped: [] })
  await tickInWindow(5)
  expect(approved()).toEqual([upstream.answer])
})

it('a release is installed beside a drain that has stopped before it changed a host, which stays open', async () => {
  await create(1, { autoPatch: '{ after: 0h }' })
  hostOf().script = ({ kind }) => (kind === 'node.drain' ? { code: 'order.policy' } : null)
  await drover('drain edge-1-host --yes')
  const id = runId()
  await settle()
  expect(context().state.runs.get('edge-1')).toMatchObject({ id, state: { kind: 'asking' } })
  await tickInWindow(0)
  expect(approved()).toEqual([NEW])
  expect(context().state.recentRuns.get('edge-1')).toContainEqual(
    expect.objectContaining({ id, endedAt: null }),
  )
})
