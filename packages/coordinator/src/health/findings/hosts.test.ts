import type { HostId, ObservedNode } from '@drover/protocol'
import { expect, it } from 'vitest'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'
import { serverNodesWithoutHost } from '../../clusters/hostless-nodes.ts'
import { emptyFleetState, type FleetState } from '../../fleet/state/fleet-state.ts'
import { findDeadNodes } from './hosts.ts'

const ONE = 'h-aaaaaaaaaaaaaaaa' as HostId
const cluster = { name: 'home', resolved: { roles: { [ONE]: 'server' }, node: {} } } as unknown as ClusterRow

/** Builds a state in which the server `one` reports these Nodes. */
const stateWithNodes = (...nodes: readonly Partial<ObservedNode>[]): FleetState => {
  const state = emptyFleetState()
  const byName: Record<string, unknown> = Object.fromEntries(nodes.map((node) => [node.name ?? '', node]))
  const seen = { ready: true, nodes: byName }
  const facts = { seenAt: 1, value: { facts: {}, cluster: seen } }
  state.hosts.set(ONE, { id: ONE, name: 'one', findings: [], facts } as unknown as HostRow)
  return state
}

const OWN = { name: 'one', ready: false, etcdIsVoter: true }

it('findDeadNodes lists NotReady Nodes that belong to no Drover host, separated by spaces', () => {
  const foreign = { name: 'laptop', ready: true }
  const state = stateWithNodes(OWN, foreign, { name: 'old-2', ready: false }, { name: 'old-1', ready: false })
  expect(findDeadNodes(state, cluster).map(({ said: message }) => message)).toEqual([
    { code: 'finding.dead-nodes', args: { cluster: 'home', nodes: 'old-1 old-2' } },
  ])
  expect(findDeadNodes(stateWithNodes(OWN, foreign), cluster)).toEqual([])
  expect(findDeadNodes(emptyFleetState(), cluster)).toEqual([])
})

it("k3s servers are identified among the Nodes that Drover doesn't manage", () => {
  const others = [
    { name: 'old-1', ready: false, etcdIsVoter: false },
    { name: 'by-hand', ready: true, etcdIsVoter: true },
  ]
  expect(
    serverNodesWithoutHost(stateWithNodes(OWN, { name: 'laptop', ready: true }, ...others), cluster),
  ).toEqual(['by-hand', 'old-1'])
})
