import type { HostId } from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { convergedPlannerInput, withFacts, withHostsOffline } from '@drover/test/kit/builders/member.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { plannedWaits } from '@drover/test/kit/builders/round-summary.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { expect, it } from 'vitest'
import { buildPlan } from '../../reconciler/build-plan.ts'
import { planRound } from '../plan-round.ts'

const names = ['one', 'two', 'three']
const [ONE, TWO, THREE] = names.map(hostIdOf) as [HostId, HostId, HostId]
const hosts = names.map((name, at) => buildHost({ name, ip: `10.0.0.${String(11 + at)}` }))
const converged = convergedPlannerInput(
  buildPlannerInput({ hosts, spec: buildSpec({ servers: { names } }) }).input,
)

it.each<[string, readonly HostId[], readonly string[]]>([
  ['no host', [], []],
  ['one of three', [TWO], []],
  ['two of three', [TWO, THREE], ['lost-quorum two,three']],
  ['all', [ONE, TWO, THREE], ['lost-quorum one,two,three']],
])(
  'with %s offline, the planner waits for the offline servers only if quorum is lost',
  (_who, offline, wanted) => {
    const input = withHostsOffline(converged, ...offline)
    expect(plannedWaits(input).filter((wait) => wait.startsWith('lost-quorum'))).toEqual(wanted)
    expect(buildPlan(input).findings.filter(({ level }) => level === 'fatal')).toEqual([])
  },
)

it('the wait for lost etcd quorum has the shortest timeout, so it is reported first', () => {
  const limits = new Map(
    planRound(withFacts(withHostsOffline(converged, TWO, THREE), { [ONE]: { etcd: 'unhealthy' } })).waits.map(
      (wait) => [wait.key, wait.limit],
    ),
  )
  const lost = [...limits].filter(([key]) => key.startsWith('lost-quorum')).map(([, limit]) => limit)
  expect(lost).toHaveLength(1)
  expect(Math.min(...limits.values())).toBe(lost[0])
})
