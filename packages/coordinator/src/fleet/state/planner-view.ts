import {
  DEFAULT_OWN_FACTS,
  type Fact,
  type HostId,
  type HostView,
  type HostMeasurements,
  FALLBACK_ROUTE,
  nodeIpFromConfig,
  type ObservedNode,
  toPlannerFacts,
  type ResolvedConfig,
  STALE_AFTER_MS,
  type Time,
  type View,
  createProgress,
} from '@drover/protocol'
import { memoizeByIdentity } from '../../system/memoize.ts'
import type { HostRow, StoredFacts } from '../../store/hosts.ts'
import { type ClusterCa, clusterCaOf, hostCaPinStatus } from './cluster-ca.ts'
import { etcdMembershipAt, etcdMemberListOf } from './etcd-member-list.ts'
import { nodeNameOfHost } from './host-name.ts'
import { hostMeasurementsOf } from './measured.ts'
import { archOf, clusterOfHost, isCloned, isHostOnline, memberHostsOf, serverIdsIn } from './queries.ts'
import type { FleetState, HostConnection } from './fleet-state.ts'
import { type ClusterObservation, apiIn, observeCluster, nodeIn, nodeOf } from './observed-cluster.ts'
import { knownMemberListsOf } from './quorum.ts'

/** The hosts besides its members that a cluster's view or plan covers: all, none, or these. */
export type HostScope = 'all' | 'members' | readonly HostId[]

const hostsIn = ({ hosts }: FleetState, scope: HostScope): readonly HostRow[] => {
  if (typeof scope === 'string') return scope === 'all' ? [...hosts.values()] : []
  return scope.flatMap((id) => hosts.get(id) ?? [])
}

/**
 * Builds the planner's compact view of a cluster. For a new plan, it also covers the other hosts in the scope
 * whose join token allows this cluster.
 */
export const buildPlannerView = (
  state: FleetState,
  options: { readonly cluster: string; readonly hosts: HostScope; readonly now: Time },
): View => {
  const { roles, node, incarnation, seed } = state.clusters.get(options.cluster)?.resolved ?? {
    seed: '' as HostId,
    roles: {},
    node: {} as ResolvedConfig['node'],
    incarnation: 0,
  }
  const memberList = etcdMemberListOf(state, { roles, node })
  const observation = observeCluster(state, { roles, seed, node })
  const ca = clusterCaOf(state, { roles, incarnation })
  const hosts: Record<string, HostView> = {}
  const members = new Set([...memberHostsOf(state, roles), ...lostHostsOf(state, options.cluster)])
  const others = hostsIn(state, options.hosts).filter((host) => !members.has(host))
  for (const host of [...members, ...others.filter((other) => mayJoin(other, options.cluster))]) {
    const member = members.has(host)
    hosts[host.id] = hostView({
      state,
      host,
      observation: member ? observation : null,
      others: member
        ? {
            ...etcdMembershipAt(memberList, memberAddress(host, { node, incarnation }), host.id),
            ...hostCaPinStatus(ca, host),
          }
        : {},
      now: options.now,
    })
  }
  return {
    cluster: options.cluster,
    hosts: hosts as View['hosts'],
    facts: {
      ...apiIn(observation),
      ...votersIn(state, options),
      ...leaderIn(state, roles),
      ...caFactsOf(ca, options.now),
      answered: { value: createProgress(), seenAt: options.now },
    },
  }
}

const votersIn = (
  state: FleetState,
  { cluster, now }: { readonly cluster: string; readonly now: Time },
): Pick<View['facts'], 'voters'> => {
  const row = state.clusters.get(cluster)
  const lists = row?.resolved.etcd === undefined ? [] : knownMemberListsOf(state, row, now)
  const value = lists.map(({ incarnation, members }) => ({
    incarnation,
    hosts: members.filter(({ isLearner }) => !isLearner).map(({ host }) => host ?? null),
  }))
  return lists[0] === undefined ? {} : { voters: { value, seenAt: lists[0].seenAt } }
}

/**
 * Returns the address by which etcd knows a host: the one in its k3s config. A new address is only written
 * there once the old member is removed. A config from before a restore or move says nothing about the
 * cluster.
 */
const memberAddress = (
  { id, facts }: HostRow,
  { node, incarnation }: Pick<ResolvedConfig, 'node' | 'incarnation'>,
): string | undefined => {
  const { config, claim } = facts?.value.facts ?? {}
  const isCurrent = (claim?.incarnation ?? incarnation) >= incarnation
  return (isCurrent ? nodeIpFromConfig(config?.text ?? '') : null) ?? node[id]?.ip
}

/** Returns the hosts that were removed as permanently lost. One that comes back has to be cleaned up. */
const lostHostsOf = (state: FleetState, cluster: string): readonly HostRow[] => {
  const { lost = {}, roles = {} } = state.clusters.get(cluster)?.resolved ?? {}
  return Object.keys(lost).flatMap((id) =>
    Object.hasOwn(roles, id) ? [] : (state.hosts.get(id as HostId) ?? []),
  )
}

/** Returns the etcd leader, according to the newest server report that names one. */
const leaderIn = (state: FleetState, roles: ResolvedConfig['roles']): Pick<View['facts'], 'leader'> => {
  const reports = serverIdsIn(roles).flatMap((id) => {
    const facts = state.hosts.get(id)?.facts ?? null
    const etcd = facts?.value.facts.etcd ?? null
    return facts === null || etcd === null ? [] : [{ id, etcd, seenAt: facts.seenAt }]
  })
  const newest = reports.filter(({ etcd }) => etcd.leader !== null).toSorted((a, b) => b.seenAt - a.seenAt)[0]
  if (newest === undefined) return {}
  return {
    leader: {
      value: reports.find(({ etcd }) => etcd.id === newest.etcd.leader)?.id ?? null,
      seenAt: newest.seenAt,
    },
  }
}

/**
 * Returns the planner's facts about the cluster CA. They are set only when a server reports a conflicting CA
 * or has yet to report one.
 */
const caFactsOf = (
  { other, awaited }: ClusterCa,
  now: Time,
): Pick<View['facts'], 'otherCa' | 'awaitedCa'> => ({
  ...(other === null ? {} : { otherCa: { value: other, seenAt: now } }),
  ...(awaited === null ? {} : { awaitedCa: { value: awaited, seenAt: now } }),
})

const mayJoin = (host: HostRow, cluster: string): boolean =>
  host.clusterLimit === null || host.clusterLimit === cluster

const NEVER_CONNECTED: HostConnection = { online: false, onlineAt: 0, clockOffsetMs: null }

type HostViewInput = {
  readonly state: FleetState
  readonly host: HostRow
  readonly observation: ClusterObservation
  readonly others: Pick<HostView['external'], 'listed' | 'pinned'>
  readonly now: Time
}

const hostView = (options: HostViewInput): HostView => {
  const { state, host, observation } = options
  const live = state.live.get(host.id) ?? NEVER_CONNECTED
  const isOnline = isHostOnline(state, host)
  const measured = cachedMeasurements(state, host, live.clockOffsetMs ?? 0)
  return {
    name: host.name,
    online: { value: isOnline, seenAt: isOnline ? options.now : live.onlineAt },
    labels: host.labels,
    arch: archOf(host),
    capability: host.capability,
    mayBe: host.role,
    cluster: clusterOfHost(state, host.id)?.name ?? null,
    ...blockersOf(host),
    ...(measured === null ? {} : { measured }),
    ...doubtOf(state, host),
    ...plannerFactsOf(host),
    external: {
      ...nodeOf(host, observation),
      ...unusableNodeOf(options),
      ...options.others,
      ...confirmedRulesOf(state, host),
    },
  }
}

/** Returns why a host's new firewall rules failed their connection test, if they did. */
const doubtOf = ({ trials }: FleetState, { id }: HostRow): Pick<HostView, 'doubt'> => {
  const doubt = trials.get(id)?.doubt ?? null
  return doubt === null ? {} : { doubt }
}

/**
 * Returns the id of the firewall rules being tested on a host, if other machines have confirmed that they can
 * connect through them.
 */
const confirmedRulesOf = (
  { trials }: FleetState,
  { id, facts }: HostRow,
): Pick<HostView['external'], 'witnessed'> => {
  if (facts === null) return {}
  const trial = trials.get(id)
  const isWitnessed = trial?.witnessed === true && facts.value.facts.firewall.staged?.rules === trial.rules
  return { witnessed: isWitnessed ? trial.rules : null }
}

/** Returns the conditions that exclude a host from planning regardless of its facts. */
const blockersOf = (host: HostRow): Pick<HostView, 'state' | 'clone'> => ({
  ...(host.state === 'active' ? {} : { state: host.state }),
  ...(isCloned(host) ? { clone: true } : {}),
})

const cachedPlannerFacts = memoizeByIdentity((value: StoredFacts['value']) => toPlannerFacts(value.facts))

/**
 * Returns a host's own reported state in the form that the planner reads. It is cached, because most hosts
 * report the same for days.
 */
export const plannerFactsOf = ({
  facts,
}: Pick<HostRow, 'facts'>): Pick<HostView, 'own' | 'seenAt' | 'readMs'> =>
  facts === null
    ? { own: DEFAULT_OWN_FACTS, seenAt: null }
    : { own: cachedPlannerFacts(facts.value), seenAt: facts.seenAt, readMs: facts.readMs }

const cachedMeasurements = (
  { cache }: FleetState,
  { inventory }: HostRow,
  clockOffsetMs: number,
): Fact<HostMeasurements> | null => {
  const before = cache.measured.get(inventory)
  const measured = before === undefined ? hostMeasurementsOf(inventory, clockOffsetMs) : before
  cache.measured.set(inventory, measured)
  return measured === null || measured.value.clockOffsetMs === clockOffsetMs
    ? measured
    : { ...measured, value: { ...measured.value, clockOffsetMs } }
}

/**
 * True if the host's address has changed and its Node still has the old address. k3s keeps exiting until the
 * Node is updated.
 */
const hasOldAddress = ({ inventory }: HostRow, { ip }: ObservedNode, wanted: string | undefined): boolean => {
  const addresses =
    inventory.sections.network?.nics.flatMap((nic) => nic.addresses.map((one) => one.ip)) ?? []
  // The inventory may leave out the link of a standalone host.
  return (
    ip !== '' &&
    ip !== FALLBACK_ROUTE.ip &&
    wanted !== undefined &&
    addresses.includes(wanted) &&
    !addresses.includes(ip)
  )
}

/**
 * Treats a Ready Node as NotReady while it is still declared off or has its host's old address. Such a Node
 * takes no pods, so a run must not finish or go on to the next host.
 */
const unusableNodeOf = ({
  state,
  host,
  observation,
}: HostViewInput): Pick<HostView['external'], 'node' | 'isMoving' | 'hidesCordon'> => {
  if (observation === null || !isHostOnline(state, host)) return {}
  const node = nodeIn(observation.nodes, nodeNameOfHost({ node: observation.resolved }, host))
  if (node === undefined) return {}
  if (hasOldAddress(host, node, observation.resolved[host.id]?.ip))
    return { node: 'notReady', isMoving: true, ...(node.cordoned ? { hidesCordon: true } : {}) }
  if (node.declaredOff !== true) return {}
  // A user's cordon keeps pods away in any case.
  return node.cordoned && node.drained !== true ? {} : { node: 'notReady' }
}

/**
 * Returns the names of a host's inventory sections that are too old to plan on, plus `facts` if its facts are
 * too old.
 */
export const staleSectionsOf = (host: HostRow, now: Time): string[] => {
  const sections = Object.entries(host.inventory.seenAt).filter(
    ([, at]) => now - at > STALE_AFTER_MS.inventory,
  )
  const facts = host.facts !== null && now - host.facts.seenAt > STALE_AFTER_MS.host ? ['facts'] : []
  return [...sections.map(([name]) => name), ...facts]
}
