import {
  BARE_FACTS,
  Capability,
  type Fact,
  type HostId,
  type HostView,
  type Measured,
  nodeIpIn,
  type NodeSeen,
  seenFacts,
  type Settled,
  STALE_AFTER,
  type Time,
  type View,
} from '@drover/protocol'
import type { ClusterRow } from '../store/clusters.ts'
import { onceFor } from '../once-for.ts'
import type { HostRow, StoredFacts } from '../store/hosts.ts'
import { type ClusterCa, clusterCa, pinnedTo } from './cluster-ca.ts'
import { listedAt, readListing } from './listed.ts'
import { measuredOf, nodeState } from './measured.ts'
import { clusterOf, type HostLive, isCloned, isHeard, membersOf, type World } from './world.ts'

type Nodes = Readonly<Record<string, NodeSeen>>

type ClusterSight = {
  readonly ready: Fact<boolean>
  readonly nodes: Nodes | null
  /** The Nodes as reported by the server that manages labels. Other servers refresh labels less often. */
  readonly labelled: Nodes | null
} | null

/**
 * Builds the planner's compact view of a cluster. It covers either the members only or, for a new plan, all
 * hosts whose join token allows this cluster.
 */
export const viewOf = (
  world: World,
  about: { readonly cluster: string; readonly hosts: 'all' | 'members'; readonly now: Time },
): View => {
  const { roles, node, incarnation, seed } = world.clusters.get(about.cluster)?.settled ?? {
    seed: '' as HostId,
    roles: {},
    node: {} as Settled['node'],
    incarnation: 0,
  }
  const listing = readListing(world, { roles, node })
  const sight = clusterSight(world, { roles, seed })
  const ca = clusterCa(world, { roles, incarnation })
  const hosts: Record<string, HostView> = {}
  const members = new Set([...membersOf(world, roles), ...lostBeside(world, about.cluster)])
  const others = about.hosts === 'all' ? [...world.hosts.values()].filter((host) => !members.has(host)) : []
  for (const host of [...members, ...others.filter((other) => mayJoin(other, about.cluster))]) {
    const member = members.has(host)
    hosts[host.id] = hostView({
      world,
      host,
      sight: member ? sight : null,
      others: member ? { ...listedAt(listing, memberAddress(host, node)), ...pinnedTo(ca, host) } : {},
      now: about.now,
      doubts: about.hosts === 'members',
    })
  }
  return {
    cluster: about.cluster,
    hosts: hosts as View['hosts'],
    facts: {
      ...apiIn(sight),
      ...leaderIn(world, roles),
      ...otherIn(ca, about.now),
      answered: { value: {}, seenAt: about.now },
    },
  }
}

/**
 * etcd knows a host by the address in its k3s config. A new address is only written there once the old member
 * is removed.
 */
const memberAddress = ({ id, facts }: HostRow, node: Settled['node']): string | undefined =>
  nodeIpIn(facts?.value.facts.config?.text ?? '') ?? node[id]?.ip

/** Returns the hosts that were removed as permanently lost. One that comes back has to be cleaned up. */
const lostBeside = (world: World, cluster: string): readonly HostRow[] => {
  const { lost = {}, roles = {} } = world.clusters.get(cluster)?.settled ?? {}
  return Object.keys(lost).flatMap((id) =>
    Object.hasOwn(roles, id) ? [] : (world.hosts.get(id as HostId) ?? []),
  )
}

/** Returns the etcd leader, according to the newest server report that names one. */
const leaderIn = (
  world: World,
  roles: Readonly<Record<string, 'server' | 'agent'>>,
): Pick<View['facts'], 'leader'> => {
  const servers = Object.keys(roles).filter((key) => roles[key] === 'server')
  const told = servers.flatMap((key) => {
    const facts = world.hosts.get(key as HostId)?.facts ?? null
    const etcd = facts?.value.facts.etcd ?? null
    return facts === null || etcd === null ? [] : [{ id: key as HostId, etcd, seenAt: facts.seenAt }]
  })
  const newest = told.filter(({ etcd }) => etcd.leader !== null).toSorted((a, b) => b.seenAt - a.seenAt)[0]
  if (newest === undefined) return {}
  return {
    leader: {
      value: told.find(({ etcd }) => etcd.id === newest.etcd.leader)?.id ?? null,
      seenAt: newest.seenAt,
    },
  }
}

/** These facts are only set when a server disagrees about the CA or has yet to report it. */
const otherIn = ({ other, awaited }: ClusterCa, now: Time): Pick<View['facts'], 'otherCa' | 'awaitedCa'> => ({
  ...(other === null ? {} : { otherCa: { value: other, seenAt: now } }),
  ...(awaited === null ? {} : { awaitedCa: { value: awaited, seenAt: now } }),
})

const apiIn = (sight: ClusterSight): Pick<View['facts'], 'api'> =>
  sight === null ? {} : { api: { value: sight.ready.value ? 'up' : 'down', seenAt: sight.ready.seenAt } }

const mayJoin = (host: HostRow, cluster: string): boolean =>
  host.clusterLimit === null || host.clusterLimit === cluster

/**
 * Combines the servers' reports. The API is ready if any connected server said so shortly before the newest
 * report, and the Nodes come from the newest report that has them. A server that is still starting reports
 * neither.
 */
const clusterSight = (world: World, { roles, seed }: Pick<Settled, 'roles' | 'seed'>): ClusterSight => {
  const servers = Object.entries(roles).filter(([, role]) => role === 'server')
  const seen = servers.flatMap(([id]) => {
    const host = world.hosts.get(id as HostId)
    return host === undefined || host.facts === null
      ? []
      : [{ ...host.facts, id, capability: host.capability, online: isHeard(world, host) }]
  })
  const byAge = seen.toSorted((a, b) => b.seenAt - a.seenAt)
  const [newest] = byAge
  if (newest === undefined) return null
  const fresh = byAge.filter(({ seenAt }) => newest.seenAt - seenAt <= STALE_AFTER.host)
  const { seenAt, value } =
    fresh.find((facts) => facts.online && facts.value.cluster?.ready === true) ?? newest
  const told = fresh.filter((facts) => (facts.value.cluster?.nodes ?? null) !== null)
  return {
    ready: { value: value.cluster?.ready === true, seenAt },
    nodes: told[0]?.value.cluster?.nodes ?? null,
    labelled: labelledBy(told, seed),
  }
}

type Told = { readonly id: string; readonly capability: number; readonly value: StoredFacts['value'] }

/**
 * Uses the first server's Nodes, or else those of another server whose Drover agent supports labels. Rules
 * choose the server that changes labels the same way.
 */
const labelledBy = (told: readonly Told[], seed: HostId): Nodes | null => {
  const able = told.filter(({ capability }) => capability >= Capability.nodeLabels)
  return (able.find(({ id }) => id === seed) ?? able[0])?.value.cluster?.nodes ?? null
}

/** Returns the reported Node with this name, or undefined if there is none or no report. */
const nodeIn = (nodes: Nodes | null | undefined, name: string): NodeSeen | undefined =>
  nodes && Object.hasOwn(nodes, name) ? nodes[name] : undefined

const UNSEEN: HostLive = { online: false, onlineAt: 0, clockOffsetMs: null }

type AboutHost = {
  readonly world: World
  readonly host: HostRow
  readonly sight: ClusterSight
  readonly others: Pick<HostView['heard'], 'listed' | 'pinned'>
  readonly now: Time
  readonly doubts: boolean
}

const hostView = (about: AboutHost): HostView => {
  const { world, host, sight } = about
  const live = world.live.get(host.id) ?? UNSEEN
  const isOnline = isHeard(world, host)
  const measured = knownMeasured(world, host, live.clockOffsetMs ?? 0)
  return {
    name: host.name,
    online: { value: isOnline, seenAt: isOnline ? about.now : live.onlineAt },
    labels: host.labels,
    arch: host.inventory.sections.hardware?.os.arch ?? 'amd64',
    capability: host.capability,
    mayBe: host.role,
    cluster: clusterOf(world, host.id)?.name ?? null,
    ...marksOf(host),
    ...(measured === null ? {} : { measured }),
    ...(about.doubts ? doubtOf(world, host) : {}),
    ...ownOf(host),
    heard: { ...nodeOf(host, sight), ...about.others, ...witnessedOf(world, host) },
  }
}

/** Returns the doubt that probes raised about the firewall rules on trial. New plans ignore it. */
const doubtOf = ({ trials }: World, { id }: HostRow): Pick<HostView, 'doubt'> => {
  const doubt = trials.get(id)?.doubt ?? null
  return doubt === null ? {} : { doubt }
}

/** Returns the firewall rules now on trial on the host if probes have confirmed them. */
const witnessedOf = ({ trials }: World, { id, facts }: HostRow): Pick<HostView['heard'], 'witnessed'> => {
  if (facts === null) return {}
  const trial = trials.get(id)
  const isWitnessed = trial?.witnessed === true && facts.value.facts.firewall.staged?.rules === trial.rules
  return { witnessed: isWitnessed ? trial.rules : null }
}

/** Returns the conditions that exclude a host from planning regardless of its facts. */
const marksOf = (host: HostRow): Pick<HostView, 'state' | 'clone'> => ({
  ...(host.state === 'active' ? {} : { state: host.state }),
  ...(isCloned(host) ? { clone: true } : {}),
})

const seenIn = onceFor((value: StoredFacts['value']) => seenFacts(value.facts))

/**
 * Returns a host's own facts in the form that rules read. They are cached, because most hosts report the same
 * for days.
 */
export const ownOf = ({ facts }: Pick<HostRow, 'facts'>): Pick<HostView, 'own' | 'seenAt'> =>
  facts === null ? { own: BARE_FACTS, seenAt: null } : { own: seenIn(facts.value), seenAt: facts.seenAt }

const knownMeasured = (
  { known }: World,
  { inventory }: HostRow,
  clockOffsetMs: number,
): Fact<Measured> | null => {
  const before = known.measured.get(inventory)
  const measured = before === undefined ? measuredOf(inventory, clockOffsetMs) : before
  known.measured.set(inventory, measured)
  return measured === null || measured.value.clockOffsetMs === clockOffsetMs
    ? measured
    : { ...measured, value: { ...measured.value, clockOffsetMs } }
}

/**
 * A cluster as its servers currently observe it: the API's state, all Nodes by name, and each host's Node
 * state.
 */
export type SeenByServers = Pick<View['facts'], 'api'> & {
  readonly nodes: Readonly<Record<string, NodeSeen>>
  readonly nodeOf: (host: HostRow) => HostView['heard']['node']
}

/** Returns only the part of the planner's view that lists need, which is much cheaper than the full view. */
export const seenByServers = (world: World, { settled }: ClusterRow): SeenByServers => {
  const sight = clusterSight(world, settled)
  return { ...apiIn(sight), nodes: sight?.nodes ?? {}, nodeOf: (host) => nodeOf(host, sight).node }
}

/** Returns the state of the host's Node, as the servers report it. */
const nodeOf = (
  { name }: HostRow,
  sight: ClusterSight,
): Pick<HostView['heard'], 'node' | 'kubelet' | 'drained' | 'given'> => {
  if (sight === null || sight.nodes === null) return {}
  const node = nodeIn(sight.nodes, name)
  const given = nodeIn(sight.labelled, name)?.given
  return {
    ...(given === undefined ? {} : { given }),
    node: nodeState(node),
    kubelet: node === undefined || node.version === '' ? null : node.version,
    drained: node?.drained === true,
  }
}

/** Returns the names of a host's inventory sections, and `facts`, that are too old to plan on. */
export const staleOf = (host: HostRow, now: Time): string[] => {
  const sections = Object.entries(host.inventory.seenAt).filter(([, at]) => now - at > STALE_AFTER.inventory)
  const facts = host.facts !== null && now - host.facts.seenAt > STALE_AFTER.host ? ['facts'] : []
  return [...sections.map(([name]) => name), ...facts]
}
