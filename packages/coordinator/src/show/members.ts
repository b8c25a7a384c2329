import type { Cluster, HostFacts, HostId } from '@drover/protocol'
import { isHeardOf } from '../core/planner/servers/facts.ts'
import type { ClusterRow } from '../store/clusters.ts'
import { nameOf } from '../world/name-of.ts'
import { ownOf, type SeenByServers } from '../world/view.ts'
import { isHeard, type World } from '../world/world.ts'
import { showFirewall } from './firewall.ts'
import { serversFirst } from './servers-first.ts'

type Member = Cluster['members'][number]
type About = {
  readonly world: World
  readonly cluster: ClusterRow
  readonly sight: SeenByServers
  readonly now: number
}

/** Builds the API view of a cluster's hosts as of `now` (ms), servers first. */
export const showMembers = (about: About): Member[] =>
  Object.entries(about.cluster.settled.roles)
    .map(([id, role]) => showMember(about, id as HostId, role))
    .toSorted(serversFirst)

const showMember = ({ world, cluster, sight, now }: About, id: HostId, role: Member['role']): Member => {
  const host = world.hosts.get(id)
  const ip = cluster.settled.node[id]?.ip ?? ''
  if (host === undefined) return { host: nameOf(world, id), role, ip, ...UNKNOWN }
  const { own, seenAt } = ownOf(host)
  const isKnown = seenAt !== null
  return {
    host: host.name,
    role,
    ip,
    online: isHeard(world, host),
    node: sight.nodeOf(host) ?? 'unknown',
    k3s: isKnown ? stateOf(own.k3s) : 'unknown',
    version: own.k3s?.runs ?? versionOf(own.binary),
    firewall: isKnown ? showFirewall(own.firewall).state : 'unknown',
    seenAt,
    stale: !isHeardOf({ seenAt }, now),
  }
}

const UNKNOWN = {
  online: false,
  node: 'unknown',
  k3s: 'unknown',
  version: null,
  firewall: 'unknown',
  seenAt: null,
  stale: true,
} as const satisfies Partial<Member>

const stateOf = (unit: HostFacts['k3s']): string => (unit === null ? 'none' : unit.state)

const versionOf = (binary: HostFacts['binary']): string | null => (binary === null ? null : binary.version)
