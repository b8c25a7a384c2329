// A recovered coordinator changes a cluster only once the old one can no longer reach a majority of its voters.
import { createMessage, DroverError, type HostId, type Message, type Time } from '@drover/protocol'
import { commit } from '../../fleet/commit.ts'
import type { CommitDeps, OrderDeps } from '../../fleet/context.ts'
import { isDeclaredLost } from '../../hosts/orders/expire-orders.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { hostByName } from '../../fleet/state/queries.ts'
import { hostNameOf } from '../../fleet/state/host-name.ts'
import type { AwaitedServers, TakeoverRecord } from '../../store/setting-values.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { NewEvent } from '../../store/events.ts'
import { mayReceive } from '../../fleet/hub/index.ts'
import { quorumOfCluster } from '../../fleet/state/quorum.ts'

/**
 * Returns the voters that have yet to accept this coordinator, and how many of them must, unless that is
 * over.
 */
export const awaitedServersOf = (state: FleetState, name: string, now: Time): AwaitedServers | undefined => {
  const uncounted = uncountedServersOf(state, name)
  const cluster = state.clusters.get(name)
  return uncounted && cluster && missingVotersOf(state, cluster, { uncounted, now })
}

const uncountedServersOf = ({ recovery }: FleetState, cluster: string): readonly HostId[] | undefined => {
  const awaited = recovery.takeover?.awaited ?? {}
  return Object.hasOwn(awaited, cluster) ? awaited[cluster]?.servers : undefined
}

export const isAwaitingServers = (state: FleetState, cluster: string): boolean =>
  uncountedServersOf(state, cluster) !== undefined

/** A cluster that has no voter yet begins with its first server. */
const missingVotersOf = (
  state: FleetState,
  cluster: ClusterRow,
  { uncounted, now }: { readonly uncounted: readonly HostId[]; readonly now: Time },
): AwaitedServers => {
  const { roles, seed } = cluster.resolved
  const quorum = quorumOfCluster(state, cluster, now)
  const voters = quorum.voters.length === 0 ? [seed] : quorum.voters.flatMap(({ host }) => host ?? [])
  const servers = voters.filter((id) => uncounted.includes(id))
  const counted = voters.filter((id) => !servers.includes(id) && Object.hasOwn(roles, id))
  // Nobody could declare a member lost that the database doesn't know.
  return { servers, needed: Math.min(servers.length, quorum.needed - counted.length) }
}

export const saveTakeoverRecord = async (
  context: CommitDeps,
  record: TakeoverRecord,
  events: readonly NewEvent[] = [],
): Promise<void> => {
  await commit(context, { settings: [{ key: 'takeover', value: record }], events })
  context.state.recovery.takeover = record
}

/** Counts these servers toward their clusters' majorities, and forgets the clusters that now have one. */
const stopAwaiting = async (
  context: CommitDeps,
  { clusters, hosts }: { readonly clusters: readonly string[]; readonly hosts: readonly HostId[] },
  events: readonly NewEvent[] = [],
): Promise<void> => {
  const { state, now } = context
  const { takeover } = state.recovery
  if (takeover === null) return
  const awaited = Object.entries(takeover.awaited ?? {}).flatMap(([name, before]) => {
    if (!clusters.includes(name)) return [[name, before] as const]
    const cluster = state.clusters.get(name)
    const servers = before.servers.filter((id) => !hosts.includes(id))
    const { needed = 0 } =
      (cluster && missingVotersOf(state, cluster, { uncounted: servers, now: now() })) ?? {}
    return needed > 0 ? [[name, { servers, needed }] as const] : []
  })
  await saveTakeoverRecord(context, { ...takeover, awaited: Object.fromEntries(awaited) }, events)
}

/** A Drover agent stores the epoch before it opens its session. One below the floor may not. */
const hasAcceptedEpoch = ({ hub, epoch }: OrderDeps, id: HostId): boolean => {
  const session = hub().session(id)
  return session?.state === 'active' && session.hello.maxEpochSeen <= epoch && mayReceive(session)
}

/**
 * True if the host was removed or an admin declared it lost. A host that an automatic repair gave up doesn't
 * count.
 */
const isGivenUp = (state: FleetState, { name, resolved }: ClusterRow, id: HostId): boolean =>
  !state.hosts.has(id) || (isDeclaredLost(state, name, id) && resolved.lost?.[id]?.unasked !== true)

/**
 * Records the servers of a cluster that have accepted this coordinator or are lost. Returns what the cluster
 * still waits for, or null if it may be changed. Call it while holding the lock.
 */
export const awaitServers = async (context: OrderDeps, cluster: ClusterRow): Promise<Message | null> => {
  const { state } = context
  const uncounted = uncountedServersOf(state, cluster.name)
  if (uncounted === undefined) return null
  const counted = uncounted.filter((id) => isGivenUp(state, cluster, id) || hasAcceptedEpoch(context, id))
  // A server that has only just connected has yet to say whether the stored list is still the newest.
  const hasReported = (id: HostId): boolean =>
    !hasAcceptedEpoch(context, id) ||
    (state.hosts.get(id)?.facts?.seenAt ?? 0) >= (state.live.get(id)?.onlineAt ?? 0)
  const reported = counted.filter(hasReported)
  if (reported.length > 0 || (awaitedServersOf(state, cluster.name, context.now())?.needed ?? 0) <= 0)
    await stopAwaiting(context, { clusters: [cluster.name], hosts: reported })
  const awaited = awaitedServersOf(state, cluster.name, context.now())
  if (awaited === undefined) return null
  const hosts = awaited.servers.map((id) => hostNameOf(state, id)).join(', ')
  return createMessage('finding.takeover-waits', { cluster: cluster.name, needed: awaited.needed, hosts })
}

/** Stops waiting for servers. They stay members of their clusters. Call it while holding the lock. */
export const declareServersLost = async (
  context: CommitDeps,
  names: readonly string[],
  by: string,
): Promise<void> => {
  const { state } = context
  const awaited = Object.values(state.recovery.takeover?.awaited ?? {}).flatMap(({ servers }) => servers)
  const hosts = names.map((name) => {
    const id = hostByName(state, name)?.id
    if (id !== undefined && awaited.includes(id)) return id
    throw new DroverError(
      'resource.conflict',
      `the coordinator isn't waiting for a server named ${name}; to see what it waits for, run drover recovery`,
    )
  })
  const message = createMessage('recovery.servers-lost', { who: by, hosts: names.join(', ') })
  await stopAwaiting(context, { clusters: Object.keys(state.recovery.takeover?.awaited ?? {}), hosts }, [
    { at: context.now(), said: message },
  ])
}
