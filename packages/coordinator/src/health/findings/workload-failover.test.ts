import { expect, it } from 'vitest'
import { emptyFleetState } from '../../fleet/state/fleet-state.ts'
import { findFailoverGaps } from './workload-failover.ts'

/** Returns the findings for online servers, each of which reports these gaps. */
const findingsFor = (gapsByServer: Record<string, object | undefined>) => {
  const state = emptyFleetState()
  for (const [name, gaps] of Object.entries(gapsByServer)) {
    const failoverGaps = gaps && { unwatched: [], singleReplica: [], ...gaps }
    state.hosts.set(name as never, { id: name, name, facts: { value: { facts: { failoverGaps } } } } as never)
    state.live.set(name as never, { online: true } as never)
  }
  const roles = Object.fromEntries(Object.keys(gapsByServer).map((name) => [name, 'server']))
  return findFailoverGaps(state, { resolved: { roles, node: {} } } as never).map(({ said }) => said)
}

it('a Node is reported only if no other server reaches it', () => {
  const unwatched = ['edge', 'three']
  expect(findingsFor({ one: { unwatched }, two: undefined, three: undefined })).toEqual([])
  expect(findingsFor({ one: { unwatched }, two: { unwatched }, three: undefined })).toEqual([
    { code: 'finding.failover-unwatched', args: { nodes: 'three' } },
  ])
})

it('a component that stays on one host is reported once', () => {
  const gaps = { singleReplica: ['traefik'] }
  expect(findingsFor({ one: gaps, two: gaps })).toEqual([
    { code: 'finding.failover-single-replica', args: { name: 'traefik' } },
  ])
})
