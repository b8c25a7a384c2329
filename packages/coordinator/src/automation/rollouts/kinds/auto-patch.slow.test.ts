import {
  apply,
  approved,
  context,
  create,
  DAY,
  drover,
  failToStart,
  fixture,
  hostOf,
  HOUR,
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
import { failing } from '@drover/test/kit/coordinator/use-health.ts'
import { expect, it } from 'vitest'
import type { Rollout } from '../../../core/rollouts/rollout.ts'
import { rolloutAlertsOf } from '../../../health/notify/send-alerts.ts'
import { advanceRollouts } from '../advance-rollouts.ts'

usePatchFleet()

const openRollouts = (): readonly Rollout[] => [...context().state.rollouts.values()]
const rolloutId = (): string => openRollouts()[0]?.id ?? ''
const alerts = (): string =>
  rolloutAlertsOf(context().state, null)
    .flatMap(({ sentence, lines }) => [sentence, ...lines])
    .join(' ')

/** Lets the current wave finish, and its waiting time pass. */
const passWave = async (): Promise<void> => {
  await settle()
  await tick(3 * MINUTE)
  await tick(11 * MINUTE)
}

const breakK3s = async (name: string): Promise<void> => {
  hostOf(name).health = { k3s: failing('K3sExited') }
  await tick(3 * MINUTE)
  await tick(3 * MINUTE)
}

const startCanary = async (count: number): Promise<string> => {
  await create(count)
  await tickInWindow(2)
  return rolloutId()
}

it('clusters share one lookup, and follow in waves once the canary has stayed healthy', async () => {
  await create(5)
  expect(upstream.asked).toBe(1)
  await tickInWindow(2)
  const id = rolloutId()
  await settle()
  await tick(8 * MINUTE)
  expect(approved()).toEqual([NEW, OLD, OLD, OLD, OLD])
  expect(await statusOf('edge-2')).toMatchObject({ state: 'due', level: 'note', message: { args: { id } } })
  await tick(3 * MINUTE)
  expect(approved()).toEqual([NEW, NEW, NEW, NEW, OLD])
  await passWave()
  await passWave()
  expect(await drover('rollout list')).toContain(`${id} upgrade k3s to ${NEW} done 5 of 5 done`)
})

it('a failed canary holds the others until it is given up and the rollout is resumed', async () => {
  await create(3)
  failToStart('edge-1')
  await tickInWindow(2)
  const id = rolloutId()
  await passWave()
  expect(await drover('status edge-1')).toMatch(/needs attention.*upgrade.autoPatch to false/)
  expect(alerts()).toContain(`drover rollout resume ${id} --skip edge-1`)
  expect(await statusOf('edge-2')).toMatchObject({ state: 'blocked' })
  expect(await drover('describe cluster edge-2')).toContain(`drover rollout cancel ${id}`)
  await apply()
  await tick(MINUTE)
  expect([await statusOf(), approved()]).toMatchObject([{ state: 'skipped' }, [OLD, OLD, OLD]])
  await drover(`rollout resume ${id}`)
  await settle()
  expect(approved()).toEqual([OLD, NEW, OLD])
})

it.each([
  ['paused', () => drover(`pause ${runId()}`), 'running'],
  ['cancelled', () => drover(`cancel ${runId()}`), 'stopped'],
  [
    'paused beneath a drain',
    () => drover(`pause ${runId()}`).then(() => drover('drain edge-1-host --yes')),
    'running',
  ],
  ['unhealthy', () => settle().then(() => breakK3s('edge-1')), 'stopped'],
  ['rolled back', () => settle().then(() => apply({ autoPatch: 'off' })), 'stopped'],
])('a canary that is %s holds the release', async (_, interfere, state) => {
  await startCanary(2)
  await interfere()
  await passWave()
  await tickInWindow(3)
  expect([approved()[1], openRollouts()]).toMatchObject([OLD, [{ state }]])
})

it('resuming the rollout retries the cancelled run of its canary, and the others follow', async () => {
  const id = await startCanary(2)
  await drover(`cancel ${runId()}`)
  await settle()
  await drover(`rollout resume ${id}`)
  await passWave()
  expect([runs(), approved()]).toEqual([NEW, [NEW, NEW]])
})

it('each cluster keeps its window and delay, and a canary that has broken by then holds the release', async () => {
  await create(3)
  await apply({ hoursLater: 3 }, 'edge-2')
  await apply({ autoPatch: '{ after: 5d }' }, 'edge-3')
  await tickInWindow(2)
  await passWave()
  expect(approved()).toEqual([NEW, OLD, OLD])
  await tick(3 * HOUR)
  await passWave()
  await tickInWindow(4)
  expect(approved()).toEqual([NEW, NEW, OLD])
  await breakK3s('edge-1')
  await tickInWindow(5)
  expect([approved(), alerts()]).toEqual([[NEW, NEW, OLD], expect.stringContaining('stopped at edge-1')])
})

it('a cluster whose window closes before its turn waits for the next one', async () => {
  await create(2)
  await tick(fixture.opensAt + 2 * DAY + 55 * MINUTE - context().now())
  await passWave()
  expect([approved(), await statusOf('edge-2')]).toMatchObject([
    [NEW, OLD],
    { state: 'waiting', installAt: fixture.opensAt + 3 * DAY },
  ])
  await tickInWindow(3)
  expect(approved()).toEqual([NEW, NEW])
})

it('an offline or unhealthy cluster delays no other, and follows once it has recovered', async () => {
  await create(4)
  await fixture.fleet.disconnect('edge-1')
  await breakK3s('edge-2')
  await tickInWindow(2)
  await passWave()
  await passWave()
  await tick(6 * MINUTE)
  expect(approved()).toEqual([OLD, OLD, NEW, NEW])
  expect(await statusOf('edge-2')).toMatchObject({ state: 'blocked', level: 'asks' })
  expect(openRollouts()).toMatchObject([{ wave: 2 }])
  delete hostOf('edge-2').health
  await fixture.fleet.connect('edge-1')
  await tickInWindow(3)
  await passWave()
  await passWave()
  expect([approved(), openRollouts()]).toEqual([[NEW, NEW, NEW, NEW], []])
})

it('a cluster that turns the policy on joins a held rollout, and one that turns it off leaves', async () => {
  await create(3)
  await apply({ autoPatch: 'off' }, 'edge-2')
  await tickInWindow(2)
  const run = runId()
  await drover(`pause ${run}`)
  await apply({}, 'edge-2')
  await apply({ autoPatch: 'off' }, 'edge-3')
  await passWave()
  expect(openRollouts()).toMatchObject([
    { items: [{ state: 'running' }, { state: 'pending' }, { state: 'skipped' }] },
  ])
  await drover(`resume ${run}`)
  await passWave()
  expect(approved()).toEqual([NEW, NEW, OLD])
})

it('a newer release ends a held rollout, and gets a canary of its own', async () => {
  const id = await startCanary(3)
  await settle()
  await breakK3s('edge-1')
  upstream.answer = NEWER
  await tick(HOUR)
  await tick(MINUTE)
  expect([await fixture.fleet.read(id), alerts()]).toMatchObject([{ state: 'cancelled' }, ''])
  await tickInWindow(5)
  expect(approved()).toEqual([NEW, NEWER, OLD])
})

it('a failed upgrade of the only cluster leaves no rollout to cancel, and holds one that turns the policy on', async () => {
  await create(2)
  await apply({ autoPatch: 'off' }, 'edge-2')
  failToStart('edge-1')
  await tickInWindow(2)
  await settle()
  expect([openRollouts(), await statusOf()]).toMatchObject([[], { state: 'stopped' }])
  await apply({}, 'edge-2')
  await passWave()
  expect([approved(), alerts()]).toEqual([[NEW, OLD], expect.stringContaining('stopped at edge-1')])
})

it('a paused automatic run from before rollouts holds the release', async () => {
  await create(2)
  writeSpecs({ version: NEW })
  await drover(`apply -f ${fixture.fleet.folder}/edge-1.yaml --yes`)
  await drover(`pause ${runId()}`)
  await context().db.updateTable('run').set({ origin: 'auto-patch' }).where('id', '=', runId()).execute()
  await fixture.fleet.restart()
  useUpstream()
  await tickInWindow(2)
  await passWave()
  expect([approved(), await statusOf('edge-2')]).toMatchObject([[NEW, OLD], { state: 'due' }])
})

it('cancelling the rollout drops the release, also after a restore of a database in which it was open', async () => {
  const id = await startCanary(2)
  await settle()
  const backup = await copyDatabaseManually(fixture.fleet)
  await drover(`rollout cancel ${id}`)
  await passWave()
  expect([approved(), await statusOf('edge-2')]).toMatchObject([[NEW, OLD], { state: 'skipped' }])
  await restore(backup)
  await drover('recovery confirm --yes')
  await tickInWindow(3)
  await passWave()
  expect([approved(), openRollouts()]).toEqual([[NEW, OLD], []])
})

it('a takeover pauses the rollout until it is resumed, and the status says so', async () => {
  const id = await startCanary(2)
  await settle()
  await restartAsTakeover(fixture.fleet).then(reconnect)
  await drover('recovery confirm --yes')
  await passWave()
  expect([approved(), (await statusOf('edge-2')).text]).toEqual([
    [NEW, OLD],
    expect.stringContaining(`rollout ${id} is paused`),
  ])
  await drover(`rollout resume ${id}`)
  await passWave()
  expect(approved()).toEqual([NEW, NEW])
})

it("a jump of the system clock doesn't shorten the canary's waiting time", async () => {
  await startCanary(2)
  await settle()
  fixture.fleet.coordinator.clock.set(30 * MINUTE)
  await tick(MINUTE)
  expect(approved()).toEqual([NEW, OLD])
  await passWave()
  expect(approved()).toEqual([NEW, NEW])
})

it('two tasks that advance the rollout at once start each cluster once', async () => {
  const id = await startCanary(2)
  await settle()
  await drover(`rollout pause ${id}`)
  await passWave()
  await drover(`rollout resume ${id}`)
  const plans = () => context().db.selectFrom('forecast').select('id').execute()
  const before = await plans()
  const { signal } = new AbortController()
  await Promise.all([advanceRollouts(context(), signal), advanceRollouts(context(), signal)])
  expect([approved(), (await plans()).length]).toEqual([[NEW, NEW], before.length + 1])
})
