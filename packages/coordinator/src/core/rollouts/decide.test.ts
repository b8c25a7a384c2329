import { describe, expect, it } from 'vitest'
import { createMessage } from '@drover/protocol'
import type { StrategyRequest } from '@drover/protocol/rollouts'
import { emptyRollout } from '../../automation/rollouts/create-rollout.ts'
import { cancelled, paused, resumed, withoutItems } from './control.ts'
import { decideRollout, type ItemHealth, itemsToObserve, withObstacles, withProgress } from './decide.ts'
import { type Fault, UNKNOWN_LIMIT_MS } from './health-gate.ts'
import { mapItems, newItem, type Obstacle, type Rollout } from './rollout.ts'

const DAY = 86_400_000
const ALICE = { by: 'alice', now: 0 }
const OFFLINE: Obstacle = {
  state: 'postponed',
  message: createMessage('rollout.item.offline', { hosts: 'h' }),
}
const BUSY: Obstacle = { state: 'pending', message: createMessage('rollout.item.busy', { run: 'r' }) }

const fault = (type: string, status: Fault['status'] = 'False', reason = 'Broken'): Fault => ({
  type,
  host: 'h',
  status,
  reason,
  text: `${type} is broken`,
})

const rolloutOf = (names: string, strategy: StrategyRequest = {}): Rollout => ({
  ...emptyRollout(
    { kind: 'apply', params: null, by: 'alice', strategy: { waveSize: 2, waveWaitSeconds: 60, ...strategy } },
    0,
  ),
  state: 'running',
  items: names.split(' ').map((name) => newItem({ name, cluster: name })),
})

type Fleet = {
  readonly now?: number
  readonly startedAt?: number
  readonly faults?: Readonly<Record<string, readonly Fault[]>>
  readonly obstacles?: Readonly<Record<string, Obstacle>>
  readonly hasJustConnected?: boolean
  readonly box?: NonNullable<ItemHealth['box']>
  /** The boxes that have been silent since the time 0, and may be off for a day. */
  readonly silent?: readonly string[]
}

const pass = (before: Rollout, fleet: Fleet = {}): Rollout => {
  const { now = 0, startedAt = 0, faults = {}, obstacles = {}, hasJustConnected = false } = fleet
  const rollout = withObstacles(before, ({ name }) => obstacles[name] ?? null, now)
  const silences = new Map(fleet.silent?.map((name) => [name, { since: 0, allowanceMs: DAY }]))
  const health = itemsToObserve(rollout, { now, silences }, true).map(
    ({ name }) => [name, { ...fleet, faults: faults[name] ?? [], hasJustConnected }] as const,
  )
  return decideRollout(rollout, { now, startedAt, health: new Map(health), silences })
}

const finish = (rollout: Rollout, now = 0): Rollout =>
  mapItems(rollout, (item) => (item.state === 'starting' ? withProgress(item, { state: 'done' }, now) : item))

/** Completes the current wave and its waiting time. */
const nextWave = (rollout: Rollout, fleet: Fleet = {}): Rollout => {
  const waiting = pass(finish(rollout), fleet)
  return waiting.waitEndsAt === null ? waiting : pass(waiting, { ...fleet, now: waiting.waitEndsAt })
}

const starting = ({ items }: Rollout): string =>
  items.flatMap(({ name, state }) => (state === 'starting' ? name : [])).join(' ')

const wavesOf = (first: Rollout, fleet: Fleet = {}): readonly string[] => {
  const waves: string[] = []
  for (let rollout = pass(first, fleet); starting(rollout) !== ''; rollout = nextWave(rollout, fleet))
    waves.push(starting(rollout))
  return waves
}

describe('the order of a rollout', () => {
  it.each<[string, StrategyRequest, Fleet, string[]]>([
    ['one canary, then waves', {}, {}, ['a', 'b c', 'd e']],
    ['no canary, and a share', { canary: 0, waveSize: '50%' }, {}, ['a b c', 'd e']],
    ['named canaries', { canary: ['c', 'e'] }, {}, ['c e', 'a b', 'd']],
    ['an offline cluster is left out', {}, { obstacles: { a: OFFLINE } }, ['b', 'c d', 'e']],
    ['others go ahead of a busy cluster', {}, { obstacles: { b: BUSY } }, ['a', 'c d', 'e']],
    ['all wait for a busy named canary', { canary: ['b'] }, { obstacles: { b: BUSY } }, []],
    ['an unhealthy cluster goes last', {}, { faults: { a: [fault('DNS')] } }, ['b', 'c d', 'a e']],
    [
      'a booting cluster is given time',
      {},
      { faults: { a: [fault('DNS')] }, hasJustConnected: true },
      ['b', 'c d', 'e'],
    ],
  ])('%s', (...[, strategy, fleet, waves]) => {
    expect(wavesOf(rolloutOf('a b c d e', strategy), fleet)).toEqual(waves)
  })

  it('the next wave starts only when the waiting time is over, and the last wave has none', () => {
    const waiting = pass(finish(pass(rolloutOf('a b'))), { now: 1_000 })
    expect(starting(pass(waiting, { now: 60_999 }))).toBe('')
    const last = pass(waiting, { now: 61_000 })
    expect([starting(last), pass(finish(last), { now: 61_000 }).state]).toEqual(['b', 'done'])
  })

  it('skipping the canary makes the next cluster the canary', () => {
    const rollout = pass(withoutItems(pass(rolloutOf('a b c')), ['a'], ALICE))
    expect([starting(rollout), rollout.items[1]?.isCanary]).toEqual(['b', true])
  })

  it('a named canary that is offline stops the rollout before anything starts', () => {
    const rollout = pass(rolloutOf('a b', { canary: ['b'] }), { obstacles: { b: OFFLINE } })
    expect([rollout.state, rollout.message?.args['name'], starting(rollout)]).toEqual(['stopped', 'b', ''])
  })

  it('a postponed cluster starts when it returns, whatever has happened to the others since', () => {
    const offline = { obstacles: { b: OFFLINE } }
    const rollout = nextWave(pass(rolloutOf('a b'), offline), offline)
    expect([rollout.state, starting(pass(rollout, { faults: { a: [fault('DNS')] } }))]).toEqual([
      'postponed',
      'b',
    ])
  })
})

describe('the health gate', () => {
  const changed = (faults: readonly Fault[] = []): Rollout =>
    finish(pass(rolloutOf('a b c d', { canary: ['a'] }), { faults: { a: faults } }))

  it('a fault during the waiting time stops the rollout, and names the cluster and the fault', () => {
    const { state, message } = pass(pass(changed()), { now: 30_000, faults: { a: [fault('DNS')] } })
    expect([state, message?.args['name'], message?.args['why']]).toEqual([
      'stopped',
      'a',
      'it is unhealthy after its change: DNS is broken',
    ])
  })

  it('only a fault that the cluster lacked before its change counts', () => {
    const rollout = changed([fault('Disk'), fault('DNS', 'Unknown', 'Checking')])
    expect(pass(rollout, { faults: { a: [fault('Disk')] } }).items[0]?.state).toBe('watching')
    expect(pass(rollout, { faults: { a: [fault('Disk'), fault('DNS')] } }).state).toBe('stopped')
  })

  it('a host that was already unreachable while the coordinator started is no new fault', () => {
    const rollout = changed([fault('Reachable', 'Unknown', 'HostUnreachable')])
    const faults = { a: [fault('Reachable', 'False', 'HostUnreachable')] }
    expect(pass(rollout, { faults }).items[0]?.state).toBe('watching')
  })

  it('unknown health holds the next wave, and fails after a limit that starts anew with the coordinator', () => {
    const faults = { a: [fault('K3s', 'Unknown', 'RunInProgress')] }
    const rollout = changed(faults.a)
    const now = UNKNOWN_LIMIT_MS
    expect(pass(rollout, { faults, now, startedAt: 1 })).toMatchObject({ state: 'running', waitEndsAt: null })
    expect(pass(rollout, { faults, now }).state).toBe('stopped')
  })

  it('a late fault of the canary stops a later wave, unless the canary is merely offline', () => {
    const second = nextWave(changed())
    expect(nextWave(second, { faults: { a: [fault('DNS')] } }).state).toBe('stopped')
    expect(starting(nextWave(second, { faults: { a: [fault('Reachable')] } }))).toBe('d')
  })

  it('resuming tries the failed cluster again, and still holds its new fault against it', () => {
    const faults = { a: [fault('DNS')] }
    const again = resumed(pass(changed(), { faults }))
    expect([starting(again), again.items[0]?.attempt]).toEqual(['a', 2])
    expect(pass(finish(again), { faults }).state).toBe('stopped')
  })
})

it('a paused rollout starts no wave until it is resumed', () => {
  const rollout = pass(paused(pass(finish(pass(rolloutOf('a b')))), ALICE), { now: 99_000 })
  expect([starting(rollout), starting(pass(resumed(rollout), { now: 99_000 }))]).toEqual(['', 'b'])
})

it('a cancelled rollout ends once the changes that it has started are complete', () => {
  const rollout = pass(cancelled(pass(rolloutOf('a b')), ALICE))
  const { endedAt, items } = pass(finish(rollout), { now: 5 })
  expect([rollout.endedAt, endedAt, items.map(({ state }) => state)]).toEqual([null, 5, ['done', 'skipped']])
  expect(() => resumed(rollout)).toThrow('is cancelled')
})

describe('what the gate sees', () => {
  const dead = { ...fault('Reachable', 'False', 'HostUnreachable'), host: 'agent' }
  const effect = { ...fault('PodNetworkAvailable'), host: null, causedBy: 'HostUnreachable' }
  const withDead = { faults: { a: [dead] } }
  const afterCanary = (fleet: Fleet = {}): Rollout =>
    nextWave(pass(rolloutOf('a b c d', { canary: ['a'] }), fleet), fleet)

  it.each<[string, Fleet, Fault[], string]>([
    ['a new fault beside a host that was offline before', withDead, [dead, fault('DNS')], 'stopped'],
    ['a new effect of a host that was offline before', withDead, [dead, effect], 'stopped'],
    ['a host that has gone offline since, and its effects', {}, [dead, effect], 'running'],
  ])('in an earlier wave, %s', (...[, before, faults, state]) => {
    expect(nextWave(afterCanary(before), { faults: { a: faults } }).state).toBe(state)
  })

  it('in the current wave, a new effect of a host that was offline before', () => {
    const started = pass(rolloutOf('a b', { canary: ['a'] }), withDead)
    expect(pass(finish(started), { faults: { a: [dead, effect] } }).state).toBe('stopped')
  })

  it('a fault that the canary develops while a chosen wave is paused stops that wave', () => {
    const rollout = pass(resumed(paused(afterCanary(), ALICE)), { faults: { a: [fault('DNS')] } })
    expect([rollout.state, starting(rollout)]).toEqual(['stopped', ''])
  })

  it('a late fault of the canary counts although all clusters were offline at the start', () => {
    const postponed = pass(rolloutOf('a b c d'), {
      obstacles: { a: OFFLINE, b: OFFLINE, c: OFFLINE, d: OFFLINE },
    })
    const waiting = pass(finish(pass(postponed, { now: 1 }), 2), { now: 2 })
    const second = pass(waiting, { now: 60_002 })
    expect(nextWave(second, { faults: { a: [fault('DNS')] } }).state).toBe('stopped')
  })
})

describe('boxes that are switched off', () => {
  const changedCanary = (): Rollout => finish(pass(rolloutOf('a b c d e')))
  const changedWave = (): Rollout => finish(nextWave(pass(rolloutOf('a b c d e'))))

  it('a silent canary holds the rollout, stops it once it is overdue, and is watched when it is back', () => {
    const held = pass(changedCanary(), { silent: ['a'], now: DAY - 1 })
    expect([held.state, held.message?.code, starting(held)]).toEqual(['running', 'rollout.held', ''])
    const stopped = pass(held, { silent: ['a'], now: DAY })
    expect([stopped.state, pass(paused(stopped, ALICE)).state]).toEqual(['stopped', 'paused'])
    const back = pass(stopped, { now: DAY })
    expect([back.state, starting(back), starting(pass(back, { now: DAY + 60_000 }))]).toEqual([
      'running',
      '',
      'b c',
    ])
  })

  it.each([
    [['b'], 'd e'],
    [['b', 'c'], ''],
    [['a', 'b'], ''],
  ])('with %j silent after their change, the next wave is %j', (silent, wave) => {
    expect(starting(pass(nextWave(changedWave(), { silent }), { silent, now: 60_000 }))).toBe(wave)
  })

  it('skipping a box that went silent after its wave ends the hold', () => {
    const fleet = { silent: ['a', 'b'], now: DAY }
    const passed = mapItems(changedWave(), (item) =>
      item.state === 'verifying' ? { ...item, state: 'done' } : item,
    )
    const stopped = pass(passed, fleet)
    expect(stopped.message?.args['name']).toBe('a')
    expect(starting(pass(resumed(withoutItems(stopped, ['a'], ALICE)), fleet))).toBe('d e')
  })

  it('a fault right after a boot counts only if it lasts', () => {
    const booted = { box: { connectedAt: DAY, lastSettled: [] }, faults: { a: [fault('DNS')] } }
    const stateAfter = (now: number) =>
      pass(pass(changedCanary(), { ...booted, now }), { box: booted.box, now: now + 120_000 }).state
    expect([stateAfter(DAY + 299_000), stateAfter(DAY + 300_000)]).toEqual(['running', 'stopped'])
  })

  it('a fault just before a box disconnects is taken for its shutdown', () => {
    const stopping = pass(changedCanary(), {
      box: { connectedAt: 0, lastSettled: [] },
      faults: { a: [fault('K3sRunning')] },
    })
    const back = pass(pass(stopping, { silent: ['a'], now: 600_000 }), {
      box: { connectedAt: DAY, lastSettled: [] },
      now: DAY,
    })
    expect([back.state, back.items[0]?.state]).toEqual(['running', 'watching'])
  })

  it('an old fault that shows only some time after a boot is no new fault', () => {
    const box = { connectedAt: 0, lastSettled: ['DNS on h'] }
    const faults = { a: [fault('DNS')] }
    const started = pass(pass(rolloutOf('a'), { box }), { box, faults })
    expect(pass(finish(started), { faults }).state).toBe('done')
  })

  it("a fault that was repaired just before a boot doesn't excuse the next change", () => {
    const box = { connectedAt: 0, lastSettled: ['DNS on h'] }
    const started = pass(pass(rolloutOf('a'), { box }), { box, now: 300_000 })
    expect(started.items[0]).toMatchObject({ state: 'starting', baseline: [] })
  })

  it('after an unhealthy canary, the first healthy box goes alone', () => {
    const night = { faults: { a: [fault('DNS')] }, obstacles: { b: OFFLINE, c: OFFLINE } }
    expect(starting(pass(nextWave(pass(rolloutOf('a b c'), night), night)))).toBe('b')
  })
})
