import {
  type FromAgent,
  type HostId,
  type NodesMessage,
  STALE_AFTER,
  type Time,
  type TO_COORDINATOR,
  type ToCoordinator,
} from '@drover/protocol'
import type { Context } from '../context.ts'
import type { Arrival, HubHandlers, HubSession } from '../hub/index.ts'
import { bootOf } from '../loop/dispatch.ts'
import { takeDialled } from '../loop/find-used-addresses.ts'
import { takeRoundTrips } from '../loop/keep-round-trips.ts'
import { takeTestimony } from '../loop/take-testimony.ts'
import type { HostRow, StoredFacts } from '../store/hosts.ts'
import { takeTold } from '../store-told.ts'
import { forgetOrders, patchWorld } from '../world/patch-world.ts'
import { clusterOf, isHeard } from '../world/world.ts'
import { takeAnswer } from './ask-host.ts'
import { gatherNodes, type NodesGathered } from './gather-nodes.ts'
import { takeReport } from './take-report.ts'

/** The node list that each session has reported. An entry is dropped with its session. */
type Gathered = WeakMap<HubSession, NodesGathered>

/**
 * Creates one handler per agent message. The host's identity always comes from the session, never from the
 * message body.
 */
export const createHandlers = (context: Context): HubHandlers<typeof TO_COORDINATOR> => {
  const gathered: Gathered = new WeakMap()
  return {
    heartbeat: async (session, body, arrival) => takeHeartbeat(context, session, { body, arrival }),
    nodes: async (session, body) => takeNodes(context, gathered, { session, body }),
    facts: (session, body, arrival) =>
      context.turn(() =>
        takeFacts(context, session, { body, arrival, nodes: nodesOf(gathered, session, body) }),
      ),
    inventory: (session, body, arrival) =>
      context.turn(() => takeInventory(context, session, { body, arrival })),
    report: (session, body) => takeReport(context, session.nodeId as HostId, body),
    probed: (session, body) =>
      context.turn(async () => {
        await takeTestimony(context, session.nodeId as HostId, body)
        await takeRoundTrips(context, session.nodeId as HostId, body)
        takeDialled(context, session.nodeId as HostId, body)
      }),
    'logs.chunk': async (session, part) => takeAnswer(context, session.nodeId, { t: 'logs.chunk', part }),
    'paths.listening': async (session, part) =>
      takeAnswer(context, session.nodeId, { t: 'paths.listening', part }),
    'paths.probed': async (session, part) => takeAnswer(context, session.nodeId, { t: 'paths.probed', part }),
    'audit.heads': async (session, part) => takeAnswer(context, session.nodeId, { t: 'audit.heads', part }),
    'logs.found': async (session, part) => takeAnswer(context, session.nodeId, { t: 'logs.found', part }),
  }
}

/** Only a cluster's servers report its nodes, so the message is ignored from any other host. */
const takeNodes = (
  context: Context,
  gathered: Gathered,
  about: { readonly session: HubSession; readonly body: NodesMessage },
): void => {
  const id = about.session.nodeId as HostId
  if (clusterOf(context.world, id)?.settled.roles[id] !== 'server') return
  const nodes = gathered.get(about.session) ?? gatherNodes()
  gathered.set(about.session, nodes)
  nodes.take(about.body)
}

const nodesOf = (
  gathered: Gathered,
  session: HubSession,
  { cluster }: FromAgent<'facts'>,
): ReturnType<NodesGathered['whole']> => {
  const reading = cluster?.nodes ?? null
  return reading === null ? null : (gathered.get(session)?.whole(reading) ?? null)
}

/** A message and how long it was queued. Times in the body refer to the moment it was sent. */
type Told<T extends ToCoordinator> = { readonly body: FromAgent<T>; readonly arrival: Arrival }

const takeHeartbeat = (context: Context, session: HubSession, { body, arrival }: Told<'heartbeat'>): void => {
  const id = session.nodeId as HostId
  const live = context.world.live.get(id)
  context.world.live.set(id, {
    ...live,
    online: true,
    onlineAt: live?.onlineAt ?? context.now(),
    clockOffsetMs: body.wallTime - context.wallTime() + Math.round(arrival.waitedMs),
  })
}

const arrivedAt = (context: Context, { waitedMs }: Arrival): Time => context.now() - Math.round(waitedMs)

type ToldFacts = Told<'facts'> & { readonly nodes: ReturnType<NodesGathered['whole']> }

const takeFacts = async (
  context: Context,
  session: HubSession,
  { body, arrival, nodes }: ToldFacts,
): Promise<void> => {
  const host = context.world.hosts.get(session.nodeId as HostId)
  if (host === undefined) return
  const cluster = body.cluster === null ? null : { ready: body.cluster.ready, nodes }
  const value = wordOf(host, { facts: body.facts, cluster })
  const changed = value !== host.facts?.value
  const facts: StoredFacts = {
    value,
    seenAt: arrivedAt(context, arrival) - body.ageMs,
    boot: bootOf(session),
  }
  const wasStale = isStale(context, host)
  const row: HostRow = { ...host, facts, lastSeen: context.now() }
  if (changed) takeTold(context, row)
  else patchWorld(context.world, { hosts: [row] })
  const member = clusterOf(context.world, row.id)
  if (member !== null && (changed || wasStale || hasEndedOrder(context, row.id))) context.wake(member.name)
  forgetEnded(context, row)
}

/**
 * Whether a host's facts are missing, from before its last boot, or too old. Its next report then counts as a
 * change, whatever it contains.
 */
const isStale = ({ world, now }: Context, host: HostRow): boolean =>
  host.facts === null || !isHeard(world, host) || now() - host.facts.seenAt > STALE_AFTER.host

/** Reuses the stored object if the report is unchanged, so that results cached for it stay valid. */
const wordOf = ({ facts }: HostRow, told: StoredFacts['value']): StoredFacts['value'] =>
  facts !== null && isSame(facts.value, told) ? facts.value : told

/**
 * The nodes of one reading are a single object, so an identity check avoids comparing a thousand nodes every
 * second.
 */
const isSame = (a: StoredFacts['value'], b: StoredFacts['value']): boolean => {
  const [nodes, others] = [a.cluster?.nodes ?? null, b.cluster?.nodes ?? null]
  const rest = (of: StoredFacts['value']): string =>
    JSON.stringify({ facts: of.facts, ready: of.cluster?.ready })
  return rest(a) === rest(b) && (nodes === others || JSON.stringify(nodes) === JSON.stringify(others))
}

const hasEndedOrder = (context: Context, host: HostId): boolean =>
  [...context.world.orders.values()].some((order) => order.host === host && order.endedAt !== null)

/** An ended order stays in memory only until its host has reported newer facts and its run is over. */
const forgetEnded = (context: Context, host: HostRow): void => {
  const { world } = context
  const seenAt = host.facts?.seenAt ?? 0
  forgetOrders(world, (order) => {
    if (order.host !== host.id || order.endedAt === null || order.endedAt >= seenAt) return false
    const run = world.runs.get(order.cluster)
    return run === undefined || run.id !== order.run || run.endedAt !== null
  })
}

const takeInventory = async (
  context: Context,
  session: HubSession,
  { body, arrival }: Told<'inventory'>,
): Promise<void> => {
  const host = context.world.hosts.get(session.nodeId as HostId)
  if (host === undefined) return
  const now = context.now()
  const ages = Object.entries(body.ageMs).map(([name, age]): [string, Time] => [
    name,
    arrivedAt(context, arrival) - Number(age),
  ])
  const row: HostRow = {
    ...host,
    lastSeen: now,
    inventory: {
      ...host.inventory,
      sections: { ...host.inventory.sections, ...body.sections },
      seenAt: { ...host.inventory.seenAt, ...Object.fromEntries(ages) },
    },
  }
  const first = host.inventory.sections.state === undefined
  const changed = first || JSON.stringify(host.inventory.sections) !== JSON.stringify(row.inventory.sections)
  if (changed) takeTold(context, row)
  else patchWorld(context.world, { hosts: [row] })
  const cluster = clusterOf(context.world, row.id)
  if (cluster !== null) context.wake(cluster.name)
}
