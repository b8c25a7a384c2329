import type { HostId, NodeSeen } from '@drover/protocol'
import { expect, it } from 'vitest'
import type { ClusterRow } from '../store/clusters.ts'
import type { HostRow } from '../store/hosts.ts'
import { hostlessServers } from '../world/hostless-nodes.ts'
import { emptyWorld, type World } from '../world/world.ts'
import { findDeadNodes } from './dead-nodes.ts'

const ONE = 'h-aaaaaaaaaaaaaaaa' as HostId
const cluster = { name: 'home', settled: { roles: { [ONE]: 'server' } } } as unknown as ClusterRow

/** Builds a state in which the server `one` reports these Nodes. */
const telling = (...nodes: readonly Partial<NodeSeen>[]): World => {
  const world = emptyWorld()
  const byName: Record<string, unknown> = Object.fromEntries(nodes.map((node) => [node.name ?? '', node]))
  const seen = { ready: true, nodes: byName }
  const facts = { seenAt: 1, value: { facts: {}, cluster: seen } }
  world.hosts.set(ONE, { id: ONE, name: 'one', findings: [], facts } as unknown as HostRow)
  return world
}

const OWN = { name: 'one', ready: false, etcdIsVoter: true }

it('lists the NotReady Nodes without a host in one line that can be pasted', () => {
  const foreign = { name: 'laptop', ready: true }
  const world = telling(OWN, foreign, { name: 'old-2', ready: false }, { name: 'old-1', ready: false })
  expect(findDeadNodes(world, cluster).map(({ said }) => said)).toEqual([
    { code: 'finding.dead-nodes', args: { cluster: 'home', nodes: 'old-1 old-2' } },
  ])
  expect(findDeadNodes(telling(OWN, foreign), cluster)).toEqual([])
  expect(findDeadNodes(emptyWorld(), cluster)).toEqual([])
})

it("identifies the servers among Nodes that Drover doesn't manage", () => {
  const others = [
    { name: 'old-1', ready: false, etcdIsVoter: false },
    { name: 'by-hand', ready: true, etcdIsVoter: true },
  ]
  expect(hostlessServers(telling(OWN, { name: 'laptop', ready: true }, ...others), cluster)).toEqual([
    'by-hand',
    'old-1',
  ])
})
