// A recovered coordinator changes a cluster only once the old one can no longer reach a majority of its servers.
import { createMessage, DroverError, type HostId, type Message } from '@drover/protocol'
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

export const awaitedServersOf = ({ recovery }: FleetState, cluster: string): AwaitedServers | undefined => {
  const awaited = recovery.takeover?.awaited ?? {}
  return Object.hasOwn(awaited, cluster) ? awaited[cluster] : undefined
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
  hosts: readonly HostId[],
  events: readonly NewEvent[] = [],
): Promise<void> => {
  const { takeover } = context.state.recovery
  if (takeover === null) return
  const awaited = Object.entries(takeover.awaited ?? {}).flatMap(([cluster, before]) => {
    const servers = before.servers.filter((id) => !hosts.includes(id))
    const needed = before.needed - (before.servers.length - servers.length)
    return needed > 0 ? [[cluster, { servers, needed }] as const] : []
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
  const counted = (awaitedServersOf(state, cluster.name)?.servers ?? []).filter(
    (id) => isGivenUp(state, cluster, id) || hasAcceptedEpoch(context, id),
  )
  if (counted.length > 0) await stopAwaiting(context, counted)
  const awaited = awaitedServersOf(state, cluster.name)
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
  await stopAwaiting(context, hosts, [{ at: context.now(), said: message }])
}
