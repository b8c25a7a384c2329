import {
  type Action,
  type HostFacts,
  type HostId,
  type InFlightOrder,
  type PlannerInput,
} from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { unstartedServerFacts, convergedPlannerInput, withFacts } from '@drover/test/kit/builders/member.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { plannedActions, fatalFindings } from '@drover/test/kit/builders/round-summary.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { describe, expect, it } from 'vitest'
import { startRun } from '../../run/run.ts'
import { type ApprovalContext, checkApprovals } from '../../reconciler/check-approval.ts'
import { buildPlan } from '../../reconciler/build-plan.ts'
import { planRound } from '../plan-round.ts'

const NAMES = ['one', 'two', 'three']
const [ONE, TWO, THREE] = NAMES.map(hostIdOf) as [HostId, HostId, HostId]
const built = buildPlannerInput({
  hosts: NAMES.map((name, index) => buildHost({ name, ip: `10.0.0.${String(11 + index)}` })),
  spec: buildSpec({ servers: { names: NAMES } }),
})
const converged = convergedPlannerInput(built.input)
const stopped = {
  role: 'server',
  state: 'stopped',
  wasActive: false,
  current: false,
  incarnation: 1,
} as const
const prepared = (id: HostId): HostFacts => unstartedServerFacts(converged, id)
const learner: Partial<HostFacts> = {
  ...prepared(TWO),
  k3s: { ...stopped, state: 'starting', current: true },
  etcd: 'learner',
  listed: 'learner',
}
const joining = withFacts(converged, { [TWO]: learner, [THREE]: prepared(THREE) })
const NOW = 100_000
/** Marks all hosts as just seen, except one that has been offline since the given time. */
const offlineSince = (input: PlannerInput, id: HostId, since: number): PlannerInput => {
  const hosts = Object.entries(input.view.hosts).map(([key, host]) => [
    key,
    {
      ...host,
      online: key === id ? { value: false, seenAt: since } : { value: true, seenAt: NOW },
      seenAt: NOW,
    },
  ])
  return {
    ...input,
    now: NOW,
    view: {
      ...input.view,
      hosts: Object.fromEntries(hosts) as PlannerInput['view']['hosts'],
      facts: { ...input.view.facts, api: { value: 'up', seenAt: NOW } },
    },
  }
}
const open: readonly InFlightOrder[] = [
  {
    key: `k3s.start@${TWO}#{}`,
    kind: 'k3s.start',
    params: {},
    host: TWO,
    class: 'membership',
    change: TWO,
    endedAt: null,
  },
]

describe('an etcd learner whose host is offline', () => {
  it('an etcd learner is removed after a minute offline, even though its start step is unfinished', () => {
    expect(plannedActions({ ...offlineSince(joining, TWO, NOW - 59_000), open })).toEqual([
      'etcd.promote one for two',
    ])
    const input = { ...offlineSince(joining, TWO, NOW - 60_000), open }
    expect([plannedActions(input), fatalFindings(input)]).toEqual([['etcd.remove one for two'], []])
  })

  it('joins the next server once the learner is removed', () => {
    const input = {
      ...offlineSince(withFacts(joining, { [TWO]: { listed: 'none' } }), TWO, NOW - 70_000),
      open,
    }
    expect([plannedActions(input), fatalFindings(input)]).toEqual([
      ['k3s.start three', 'etcd.promote one for three'],
      [],
    ])
  })

  it("a removed learner's host rejoins once it is back and its earlier start step has ended", () => {
    const back = withFacts(joining, { [TWO]: { listed: 'none', etcd: 'none' } })
    expect(plannedActions({ ...back, open })).toEqual([])
    expect(plannedActions(back)).toEqual(['k3s.start two', 'etcd.promote one for two'])
  })

  it("doesn't remove an online learner or an offline voter", () => {
    expect(plannedActions({ ...joining, open })).toEqual(['etcd.promote one for two'])
    expect(plannedActions(offlineSince(withFacts(converged, {}), TWO, 0))).toEqual([])
  })

  it('removes the learner immediately if its host no longer has k3s', () =>
    expect(
      plannedActions(withFacts(joining, { [TWO]: { k3s: null, etcd: 'none', config: null } })),
    ).toContain('etcd.remove one for two'))
})

describe('an etcd learner that stopped before its host went offline', () => {
  it('a stopped, offline etcd learner is removed before the next server joins', () => {
    const stoppedLearner = withFacts(converged, {
      [TWO]: { ...prepared(TWO), listed: 'learner' },
      [THREE]: prepared(THREE),
    })
    const input = offlineSince(stoppedLearner, TWO, NOW - 70_000)
    expect([plannedActions(input), fatalFindings(input)]).toEqual([['etcd.remove one for two'], []])
  })
})

const verdictOf = (action: Action, context: ApprovalContext): unknown =>
  checkApprovals([action], context)[0]?.verdict

describe('the removal of a stuck learner', () => {
  const [removal] = planRound(offlineSince(joining, TWO, 0)).actions
  if (removal === undefined) throw new Error('no removal')
  const predicted = buildPlan(built.input, built)
  const run = startRun('run-1', 'fc')

  it('approving server joins also covers removing a stuck learner, up to the retry limit', () => {
    expect(predicted.ifItFails).toEqual({ retries: 3, removesLearner: true })
    expect(verdictOf(removal, { run, plan: predicted, tolerates: 0, tried: {} })).toBe('compensation')
    expect(
      verdictOf(removal, {
        run: { ...run, attempts: { [removal.key]: { sent: 3, done: 3, failed: 0 } } },
        plan: predicted,
        tolerates: 0,
        tried: {},
      }),
    ).toBe('ask')
  })

  it("removing an etcd member needs a new approval if the plan doesn't cover it or it may be a voter", () => {
    expect(
      verdictOf(removal, {
        run,
        plan: { ...predicted, ifItFails: { retries: 3 } },
        tolerates: 0,
        tried: {},
      }),
    ).toBe('ask')
    const any = { ...removal, params: { ...removal.params, only: 'any' } } as Action
    expect(verdictOf(any, { run, plan: predicted, tolerates: 0, tried: {} })).toBe('ask')
  })

  it('a stuck etcd learner is removed by a voting server', () => expect(removal.host).toBe(ONE))
})
