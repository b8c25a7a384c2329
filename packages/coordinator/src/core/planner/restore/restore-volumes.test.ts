import type { PlannerInput } from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { convergedPlannerInput, withFacts } from '@drover/test/kit/builders/member.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { buildClaim } from '@drover/test/kit/coordinator/volume-site.ts'
import { expect, it } from 'vitest'
import { actionsIn } from '../actions/rule-results.ts'
import { hostNameOf } from '../cluster-state/names.ts'
import { applyPredictedEffects } from '../actions/apply-patch.ts'
import { nextVolumeSteps } from './restore-volumes.ts'

const SERVERS = ['one', 'two', 'three']
const hosts = SERVERS.map((name, at) => buildHost({ name, ip: `10.0.0.${String(11 + at)}` }))
const spec = buildSpec({ servers: { names: SERVERS } })
const CLUSTER = convergedPlannerInput(buildPlannerInput({ hosts, spec }).input)

const ITEM = {
  claim: buildClaim('data').template,
  volume: 'pvc-new',
  host: hostIdOf('one'),
  node: 'one',
  replaces: true,
  load: null,
  isPartial: true,
}
const WORK = { id: 'req', askedBy: 'anna', params: { storage: '/storage', restic: {}, volumes: [ITEM] } }

const starting = (input: PlannerInput, name: string): PlannerInput =>
  withFacts(
    input,
    { [hostIdOf(name)]: { k3s: { ...input.view.hosts[hostIdOf(name)].own.k3s, state: 'starting' } } },
    'up',
  )
const bindersIn = (input: PlannerInput) =>
  actionsIn(nextVolumeSteps(input, WORK).due).map(({ host }) => hostNameOf(input, host))

it('binds a claim through a server whose k3s is up', () => {
  const all = SERVERS.reduce(starting, CLUSTER)
  expect([CLUSTER, starting(CLUSTER, 'one'), all].map(bindersIn)).toEqual([['one'], ['two'], []])
})

it('leaves a bind with the server that is running it', () => {
  const open = [
    { key: 'bind', kind: 'volume.bind', host: hostIdOf('two'), params: {}, change: null, endedAt: null },
  ]
  expect(bindersIn({ ...CLUSTER, open })).toEqual(['two'])
})

it("builds only a host's next step while none is in flight, however many claims wait", () => {
  const built = new Set<number>()
  const volumes = [0, 1, 2].map((at) => ({
    ...ITEM,
    volume: `pvc-${String(at)}`,
    get node(): string {
      built.add(at)
      return 'one'
    },
  }))
  nextVolumeSteps(CLUSTER, { ...WORK, params: { ...WORK.params, volumes } })
  expect([...built]).toEqual([0])
})

it('predicts each step of a move with the same effort, however many claims move', () => {
  const readsPerStep = (count: number): number => {
    let reads = 0
    const volumes = Array.from({ length: count }, (_, group) => ({
      ...ITEM,
      from: { host: hostIdOf('two'), group, storage: '/storage', path: '/storage/old', volume: 'pvc-old' },
      get volume(): string {
        reads += 1
        return `pvc-${String(group)}`
      },
    }))
    const work = { ...WORK, params: { ...WORK.params, volumes } }
    let steps = 0
    for (let { view } = CLUSTER; ; steps += 1) {
      const actions = actionsIn(nextVolumeSteps({ ...CLUSTER, view, isPredicted: true }, work).due)
      if (actions.length === 0) break
      view = applyPredictedEffects(view, actions, CLUSTER.now)
    }
    expect(steps).toBe(7 * count)
    return reads / steps
  }
  expect(readsPerStep(40)).toBeLessThan(1.1 * readsPerStep(4))
})
