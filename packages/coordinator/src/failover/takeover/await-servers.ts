// A recovered coordinator changes a cluster only once the old one can no longer reach a majority of its servers.
import { Capability, createMessage, DroverError, type HostId, type Message } from '@drover/protocol'
import { commit } from '../../fleet/commit.ts'
import type { CommitDeps, OrderDeps } from '../../fleet/context.ts'
import { makeAction } from '../../core/planner/actions/action.ts'
import { isOrderStarted } from '../../core/run/order.ts'
import { isDeclaredLost } from '../../hosts/orders/expire-orders.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { hostByName } from '../../fleet/state/queries.ts'
import { hostNameOf } from '../../fleet/state/host-name.ts'
import type { AwaitedServers, TakeoverRecord } from '../../store/setting-values.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { NewEvent } from '../../store/events.ts'
import { readOrder } from '../../store/orders.ts'
import { submitOrder } from '../../hosts/orders/submit-order.ts'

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

/**
 * Older Drover agents refuse an earlier epoch only after they have accepted an order of a later epoch. This
 * sends a read-only order, once per connection, and returns whether the host accepted it.
 */
const hasAcceptedOrder = async (context: OrderDeps, cluster: ClusterRow, host: HostId): Promise<boolean> => {
  const { state } = context
  const sent = await readOrder(context.db, state.recovery.epochOrders.get(host) ?? '')
  if (sent !== null) {
    if (isOrderStarted(sent.state) || ['done', 'failed'].includes(sent.state.kind)) return true
    if (sent.endedAt === null || sent.endedAt >= (state.live.get(host)?.onlineAt ?? 0)) return false
  }
  const action = makeAction(
    ['tokens.read', host],
    { cluster: cluster.spec.cluster, incarnation: cluster.resolved.incarnation },
    createMessage('why.takeover', { host: hostNameOf(state, host) }),
  )
  state.recovery.epochOrders.set(host, await submitOrder(context, action, { cluster, by: 'recovery' }))
  return false
}

/**
 * A Drover agent stores the epoch before it opens its session. For the oldest Drover agents an open session
 * has to be enough, because they support no read-only step.
 */
const hasAcceptedEpoch = async (context: OrderDeps, cluster: ClusterRow, id: HostId): Promise<boolean> => {
  const session = context.hub().session(id)
  if (session?.state !== 'active' || session.hello.maxEpochSeen > context.epoch) return false
  const capability = context.state.hosts.get(id)?.capability ?? 0
  const needsOrder = capability >= Capability.tokenRecovery && capability < Capability.coordinatorMove
  return !needsOrder || hasAcceptedOrder(context, cluster, id)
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
  const counted: HostId[] = []
  for (const id of awaitedServersOf(state, cluster.name)?.servers ?? [])
    if (isGivenUp(state, cluster, id) || (await hasAcceptedEpoch(context, cluster, id))) counted.push(id)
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
