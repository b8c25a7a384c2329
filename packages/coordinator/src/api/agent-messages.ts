import { isDeepStrictEqual } from 'node:util'
import {
  type ToCoordinatorBody,
  type HostId,
  type InventorySectionName,
  type NodeListReport,
  STALE_AFTER_MS,
  type Time,
  type TO_COORDINATOR_SCHEMAS,
  type ToCoordinatorName,
} from '@drover/protocol'
import { isRoutineSuccess } from '../core/run/routine.ts'
import type { ChangeDeps, Context, PlanningDeps } from '../fleet/context.ts'
import type { MessageArrival, HubHandlers, HubSession } from '../fleet/hub/index.ts'
import { hostBootIdOf } from '../hosts/orders/dispatch.ts'
import { handleFirewallProbeResult } from '../clusters/reconciler/firewall/handle-probe-result.ts'
import type { HostRow, StoredFacts } from '../store/hosts.ts'
import { bufferHostReport } from '../fleet/host-reports.ts'
import { evictOrders, notifyHostWatchers, applyChanges } from '../fleet/state/apply-changes.ts'
import { clusterOfHost, isHostOnline, openRunOf } from '../fleet/state/queries.ts'
import { noteFactsReport } from '../hosts/queries/observe-hosts.ts'
import { handleQueryResponse } from '../hosts/queries/query-host.ts'
import { createScopeSender } from '../hosts/sessions/application-scope.ts'
import { createNodeListAssembler, type NodeListAssembler } from '../hosts/sessions/node-list-assembler.ts'
import { handleOrderReport } from '../hosts/orders/handle-order-report.ts'
import { isSameFacts } from '../hosts/sessions/facts-decoder.ts'
import type { ConfirmableFacts } from '../hosts/sessions/offer-digests.ts'
import type { QueryResponseType } from '../fleet/pending-queries.ts'
import { recheckIntervalOf } from '../fleet/state/recheck-interval.ts'
import { awaitedChecksOf } from '../hosts/queries/request-reports.ts'

type Deps = ChangeDeps &
  PlanningDeps &
  Pick<Context, 'pendingQueries' | 'log' | 'hostWaitTimeoutMs' | 'wallTime' | 'hub' | 'emitEvent'>

/** The node list that each session has reported. An entry is dropped with its session. */
type NodeListsBySession = WeakMap<HubSession, NodeListAssembler>

/**
 * Creates one handler per agent message. The host's identity always comes from the session, never from the
 * message body.
 */
export const createMessageHandlers = (
  context: Deps,
  confirmable: ConfirmableFacts,
): HubHandlers<typeof TO_COORDINATOR_SCHEMAS> => {
  const nodeLists: NodeListsBySession = new WeakMap()
  const sendScope = createScopeSender()
  const takeFacts = (session: HubSession, report: FactsReport): Promise<void> => {
    sendScope(context.state, session)
    return context.withLock(() => handleFacts(context, session, report))
  }
  const responseHandler =
    <T extends QueryResponseType>(t: T) =>
    async (session: HubSession, part: ToCoordinatorBody<T>): Promise<void> =>
      handleQueryResponse(context, session.nodeId, { t, part })
  return {
    heartbeat: async (session, body, arrival) => {
      handleHeartbeat(context, session, { body, arrival })
      const value = confirmable.get(session.hello)
      const ageMs = body.factsAgeMs
      if (value !== undefined && ageMs !== undefined) await takeFacts(session, { value, ageMs, arrival })
    },
    nodes: async (session, body) => handleNodes(context, nodeLists, { session, body }),
    facts: (session, body, arrival) => {
      const { facts, cluster, ...rest } = body
      const value = {
        facts,
        cluster: cluster && { ready: cluster.ready, nodes: nodesOf(nodeLists, session, body) },
      }
      confirmable.set(session.hello, value)
      return takeFacts(session, { ...rest, value, arrival })
    },
    inventory: (session, body, arrival) =>
      context.withLock(() => handleInventory(context, session, { body, arrival })),
    report: (session, body) => handleOrderReport(context, session.nodeId as HostId, body),
    probed: (session, part) => {
      handleQueryResponse(context, session.nodeId, { t: 'probed', part })
      return context.withLock(() => handleFirewallProbeResult(context, session.nodeId as HostId, part))
    },
    'logs.chunk': responseHandler('logs.chunk'),
    'paths.listening': responseHandler('paths.listening'),
    'paths.probed': responseHandler('paths.probed'),
    'audit.heads': responseHandler('audit.heads'),
    'usage.report': responseHandler('usage.report'),
    'cluster.inspected': responseHandler('cluster.inspected'),
    'relay.opened': responseHandler('relay.opened'),
    'logs.found': responseHandler('logs.found'),
  }
}

/** Only a cluster's servers report its nodes, so the message is ignored from any other host. */
const handleNodes = (
  context: Deps,
  nodeLists: NodeListsBySession,
  options: { readonly session: HubSession; readonly body: NodeListReport },
): void => {
  const id = options.session.nodeId as HostId
  if (clusterOfHost(context.state, id)?.resolved.roles[id] !== 'server') return
  const nodes = nodeLists.getOrInsertComputed(options.session, () => createNodeListAssembler())
  nodes.take(options.body)
}

const nodesOf = (
  nodeLists: NodeListsBySession,
  session: HubSession,
  { cluster }: ToCoordinatorBody<'facts'>,
): ReturnType<NodeListAssembler['complete']> => {
  const reading = cluster?.nodes ?? null
  return reading === null ? null : (nodeLists.get(session)?.complete(reading) ?? null)
}

/** A message and how long it was queued. Times in the body refer to the moment it was sent. */
type ReceivedMessage<T extends ToCoordinatorName> = {
  readonly body: ToCoordinatorBody<T>
  readonly arrival: MessageArrival
}

const handleHeartbeat = (
  context: Deps,
  session: HubSession,
  { body, arrival }: ReceivedMessage<'heartbeat'>,
): void => {
  const id = session.nodeId as HostId
  const live = context.state.live.get(id)
  context.state.live.set(id, {
    ...live,
    online: true,
    onlineAt: live?.onlineAt ?? context.now(),
    clockOffsetMs: body.wallTime - context.wallTime() + Math.round(arrival.waitedMs),
  })
  notifyHostWatchers(context.state, id)
}

const arrivedAt = (context: Deps, { waitedMs }: MessageArrival): Time => context.now() - Math.round(waitedMs)

type FactsReport = Omit<ToCoordinatorBody<'facts'>, 'facts' | 'cluster'> & {
  readonly value: StoredFacts['value']
  readonly arrival: MessageArrival
}

const handleFacts = async (
  context: Deps,
  session: HubSession,
  { value: reported, ageMs, checkedNow, arrival }: FactsReport,
): Promise<void> => {
  const host = context.state.hosts.get(session.nodeId as HostId)
  if (host === undefined) return
  const value = reuseIfUnchanged(host, reported)
  const changed = value !== host.facts?.value
  const facts: StoredFacts = {
    value,
    seenAt: arrivedAt(context, arrival) - ageMs,
    readMs: ageMs,
    boot: hostBootIdOf(session),
  }
  const wasStale = isStale(context, host)
  const row: HostRow = { ...host, facts, lastSeen: context.now() }
  if (changed) bufferHostReport(context, row)
  else applyChanges(context.state, { hosts: [row] })
  if (checkedNow === true) awaitedChecksOf(context.state).delete(row.id)
  const member = clusterOfHost(context.state, row.id)
  const wasAwaited = noteFactsReport(context, host)
  if (member !== null && (changed || wasStale || wasAwaited)) context.wake(member.name)
  evictEndedOrders(context, row)
}

/**
 * Whether a host's facts are missing, from before its last boot, or too old. Its next report then counts as a
 * change, whatever it contains.
 */
const isStale = ({ state, now }: Deps, host: HostRow): boolean =>
  host.facts === null || !isHostOnline(state, host) || now() - host.facts.seenAt > STALE_AFTER_MS.host

/** Reuses the stored object if the report is unchanged, so that results cached for it stay valid. */
const reuseIfUnchanged = ({ facts }: HostRow, reported: StoredFacts['value']): StoredFacts['value'] =>
  facts !== null && isSame(facts.value, reported) ? facts.value : reported

/**
 * Compares two host reports. An unchanged Node list is the same object, so an identity check avoids comparing
 * a thousand Nodes every second.
 */
const isSame = (a: StoredFacts['value'], b: StoredFacts['value']): boolean => {
  const nodes = a.cluster?.nodes ?? null
  const others = b.cluster?.nodes ?? null
  return (
    isSameFacts(a.facts, b.facts) &&
    a.cluster?.ready === b.cluster?.ready &&
    (nodes === others || JSON.stringify(nodes) === JSON.stringify(others))
  )
}

/** Memory has the only record of a routine order's result, so the task that polls for it gets this long. */
const ROUTINE_RESULT_MS = 60_000

/** Drops a host's finished step orders from memory once it has reported newer facts and their run is over. */
const evictEndedOrders = (context: Deps, host: HostRow): void => {
  const { state } = context
  const seenAt = host.facts?.seenAt ?? 0
  const ended = state.orders.where('host', host.id).filter((order) => {
    if (order.endedAt === null || order.endedAt >= seenAt) return false
    if (isRoutineSuccess(order)) return context.now() - order.endedAt > ROUTINE_RESULT_MS
    return openRunOf(state, order.cluster)?.id !== order.run
  })
  evictOrders(state, ended)
}

const handleInventory = async (
  context: Deps,
  session: HubSession,
  { body, arrival }: ReceivedMessage<'inventory'>,
): Promise<void> => {
  const host = context.state.hosts.get(session.nodeId as HostId)
  if (host === undefined) return
  const now = context.now()
  const ages = Object.entries(body.ageMs).map(([name, age]): [string, Time] => [
    name,
    arrivedAt(context, arrival) - Number(age),
  ])
  const { sections } = host.inventory
  const changed = Object.entries(body.sections).some(
    ([name, section]) => JSON.stringify(section) !== JSON.stringify(sections[name as InventorySectionName]),
  )
  const row: HostRow = {
    ...host,
    lastSeen: now,
    inventory: {
      ...host.inventory,
      sections: changed ? { ...sections, ...context.state.cache.shareParts(body.sections) } : sections,
      seenAt: { ...host.inventory.seenAt, ...Object.fromEntries(ages) },
    },
  }
  if (changed) bufferHostReport(context, row)
  else applyChanges(context.state, { hosts: [row] })
  const cluster = clusterOfHost(context.state, row.id)
  if (cluster !== null && !canWaitForPoll(context, cluster.name, [host, row])) context.wake(cluster.name)
}

/**
 * True if a changed inventory can wait for the cluster's next periodic check. Free disk space differs in
 * every inventory, so in a large fleet only a network change wakes an idle cluster.
 */
const canWaitForPoll = (
  { state }: Deps,
  cluster: string,
  [before, after]: readonly [HostRow, HostRow],
): boolean =>
  recheckIntervalOf(state) > 0 &&
  openRunOf(state, cluster) === null &&
  isDeepStrictEqual(before.inventory.sections.network, after.inventory.sections.network)
