import { type Action, type HostFacts, type HostId, type OpenOrder, type PlanInput } from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { preparedFacts, settledInput, withFacts } from '@drover/test/kit/builders/member.ts'
import { buildInput } from '@drover/test/kit/builders/plan-input.ts'
import { does, fatal } from '@drover/test/kit/builders/plan-lines.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { describe, expect, it } from 'vitest'
import { startRun } from '../../run/run.ts'
import { type ApprovalContext, judgeAll } from '../../loop/allowed.ts'
import { forecast } from '../../loop/forecast.ts'
import { planCluster } from '../plan-cluster.ts'

const NAMES = ['one', 'two', 'three']
const [ONE, TWO, THREE] = NAMES.map(hostIdOf) as [HostId, HostId, HostId]
const built = buildInput({
  hosts: NAMES.map((name, index) => buildHost({ name, ip: `10.0.0.${String(11 + index)}` })),
  spec: buildSpec({ servers: { names: NAMES } }),
})
const whole = settledInput(built.input)
const stopped = {
  role: 'server',
  state: 'stopped',
  wasActive: false,
  current: false,
  incarnation: 1,
} as const
const prepared = (id: HostId): HostFacts => preparedFacts(whole, id)
const learner: Partial<HostFacts> = {
  ...prepared(TWO),
  k3s: { ...stopped, state: 'starting', current: true },
  etcd: 'learner',
  listed: 'learner',
}
const joining = withFacts(whole, { [TWO]: learner, [THREE]: prepared(THREE) })
const NOW = 100_000
/** Marks all hosts as just seen, except one that has been offline since the given time. */
const awaySince = (input: PlanInput, id: HostId, since: number): PlanInput => {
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
      hosts: Object.fromEntries(hosts) as PlanInput['view']['hosts'],
      facts: { ...input.view.facts, api: { value: 'up', seenAt: NOW } },
    },
  }
}
const open: readonly OpenOrder[] = [
  { key: `k3s.start@${TWO}#{}`, host: TWO, class: 'membership', change: TWO, endedAt: null },
]

describe('an etcd learner whose host is offline', () => {
  it('removes the learner after a minute, even though its start order is open', () => {
    expect(does({ ...awaySince(joining, TWO, NOW - 59_000), open })).toEqual(['etcd.promote one for two'])
    const input = { ...awaySince(joining, TWO, NOW - 60_000), open }
    expect([does(input), fatal(input)]).toEqual([['etcd.remove one for two'], []])
  })

  it('joins the next server once the learner is removed', () => {
    const input = { ...awaySince(withFacts(joining, { [TWO]: { listed: 'none' } }), TWO, NOW - 70_000), open }
    expect([does(input), fatal(input)]).toEqual([['k3s.start three', 'etcd.promote one for three'], []])
  })

  it('rejoins the host when it is back and has no open start order', () => {
    const back = withFacts(joining, { [TWO]: { listed: 'none', etcd: 'none' } })
    expect(does({ ...back, open })).toEqual([])
    expect(does(back)).toEqual(['k3s.start two', 'etcd.promote one for two'])
  })

  it("doesn't remove an online learner or an offline voter", () => {
    expect(does({ ...joining, open })).toEqual(['etcd.promote one for two'])
    expect(does(awaySince(withFacts(whole, {}), TWO, 0))).toEqual([])
  })

  it('removes the learner immediately if its host no longer has k3s', () =>
    expect(does(withFacts(joining, { [TWO]: { k3s: null, etcd: 'none', config: null } }))).toContain(
      'etcd.remove one for two',
    ))
})

describe('an etcd learner that stopped before its host went offline', () => {
  it('removes the learner before the next server joins', () => {
    const stoppedLearner = withFacts(whole, {
      [TWO]: { ...prepared(TWO), listed: 'learner' },
      [THREE]: prepared(THREE),
    })
    const input = awaySince(stoppedLearner, TWO, NOW - 70_000)
    expect([does(input), fatal(input)]).toEqual([['etcd.remove one for two'], []])
  })
})

const allowed = (action: Action, context: ApprovalContext): unknown => judgeAll([action], context)[0]?.verdict

describe('the removal of a stuck learner', () => {
  const [removal] = planCluster(awaySince(joining, TWO, 0)).actions
  if (removal === undefined) throw new Error('no removal')
  const predicted = forecast(built.input, built)
  const run = startRun('run-1', 'fc')

  it('allows the removal under the approval of the joins, up to the retry limit', () => {
    expect(predicted.ifItFails).toEqual({ retries: 3, removesLearner: true })
    expect(allowed(removal, { run, forecast: predicted, tolerates: 0, tried: {} })).toBe('compensation')
    expect(
      allowed(removal, {
        run: { ...run, attempts: { [removal.key]: { sent: 3, done: 3, failed: 0 } } },
        forecast: predicted,
        tolerates: 0,
        tried: {},
      }),
    ).toBe('ask')
  })

  it("asks the operator if the plan doesn't cover the removal, or the member is a voter", () => {
    expect(
      allowed(removal, {
        run,
        forecast: { ...predicted, ifItFails: { retries: 3 } },
        tolerates: 0,
        tried: {},
      }),
    ).toBe('ask')
    const any = { ...removal, params: { ...removal.params, only: 'any' } } as Action
    expect(allowed(any, { run, forecast: predicted, tolerates: 0, tried: {} })).toBe('ask')
  })

  it('runs the removal on a voting server', () => expect(removal.host).toBe(ONE))
})
