// The connection between a machine's Drover agent and the coordinator.
import type { Order, ToAgentBody, ToAgentName } from '@drover/protocol'
import { toBase64Url } from '@drover/protocol/node'
import type { HubSession } from '../../../packages/coordinator/src/fleet/hub/index.ts'
import { recordSerialOf } from '../../../packages/coordinator/src/hosts/enrolment/host-row.ts'
import { awaitedChecksOf } from '../../../packages/coordinator/src/hosts/queries/request-reports.ts'
import { outsideLock } from '../../../packages/coordinator/src/system/lock.ts'
import { answerPortProbes } from '../coordinator/answer-probes.ts'
import type { TestCoordinator } from '../coordinator/coordinator.ts'
import { enableInspections } from '../coordinator/inspecting-host.ts'
import { disconnectHost, sendPendingStepResults, unstartedOrdersOf } from '../coordinator/scripted-host.ts'
import { buildAuthenticatedHello } from '../wire/greeting.ts'
import { factsOf, inspect, inventoryOf, siteSignatureOf } from './host-reports.ts'
import type { StepSite } from './host-steps.ts'
import { isServer, works } from './k3s-cluster.ts'
import { bootIdOf, isConnected, type Machine } from './machine.ts'

type Link = { readonly coordinator: TestCoordinator; readonly site: StepSite; readonly machine: Machine }

const ARRIVAL = { id: 'message', waitedMs: 0 } as const
const INVENTORY_INTERVAL_MS = 300_000

/** What each session has last reported. Like a real agent, a machine only confirms facts that are unchanged. */
const reported = new WeakMap<HubSession, Record<string, unknown>>()

/** Every machine that is on or hangs answers at its address, with a refusal, which counts as reached. */
export const dial = (machines: readonly Machine[], ip: string): 'refused' | 'timeout' =>
  machines.some((one) => one.ip === ip && (one.power === 'on' || (one.power === 'off' && one.isHung)))
    ? 'refused'
    : 'timeout'

/** The coordinator waits for probes in real time, so they are answered at once. */
const answerProbesAtOnce = ({ coordinator, site, machine }: Link, session: HubSession): void => {
  const { send } = session
  const probeOutcome: Machine['probeOutcome'] = ({ ip }, from) =>
    from === null || from === machine.ip ? dial(site.allMachines, ip) : 'timeout'
  const prober = { ...machine, probeOutcome }
  Object.assign(session, {
    send: async (t: ToAgentName, body: ToAgentBody<ToAgentName>) => {
      await send(t, body)
      if (t === 'probe') void outsideLock(() => answerPortProbes(coordinator, prober))
    },
  })
}

/** A database that was restored from an older backup admits a machine again by its enrolment record. */
const isAdmitted = async ({ coordinator, machine }: Link): Promise<boolean> => {
  const { context, decide, clock } = coordinator
  const { id, ip, keys, enrolment } = machine
  if (enrolment !== null && !context.state.hosts.has(id))
    await decide.resume({
      ...buildAuthenticatedHello(keys, { from: ip, wallTime: clock.now() }),
      claimed: { ...enrolment, nodeId: id, nodePub: toBase64Url(keys.node.publicKey) },
    })
  const host = context.state.hosts.get(id)
  if (host !== undefined) machine.enrolment = { serial: recordSerialOf(host), at: host.enrolledAt }
  return host !== undefined
}

/** Opens or closes a machine's session, as its power and its link allow. Returns true if that changed. */
export const updateSession = async (link: Link): Promise<boolean> => {
  const { coordinator, site, machine } = link
  const { hub, events, context } = coordinator
  const current = hub.session(machine.id)
  const isReachable = isConnected(machine) && (await isAdmitted(link))
  const isCurrent =
    current?.hello.bootId === bootIdOf(machine) && reported.get(current)?.['ip'] === machine.ip
  if (isReachable ? isCurrent : current === undefined) return false
  await disconnectHost(coordinator, machine)
  hub.sent.delete(machine.id)
  if (!isReachable) return true
  const session = hub.connect(machine.id, { bootId: bootIdOf(machine) })
  reported.set(session, { ip: machine.ip })
  answerProbesAtOnce(link, session)
  enableInspections(coordinator, machine.id, (...query) => {
    const machines = site.allMachines.filter((one) => one.site === machine.site)
    return inspect({ ...site, machines }, machine, query)
  })
  events.onOpen?.(session)
  await context.withLock(() => Promise.resolve())
  return true
}

/** Returns the orders that were sent to a machine since the last call, including those that it knows. */
export const takeOrders = ({ coordinator, machine }: Link): readonly Order[] => {
  const orders = unstartedOrdersOf(coordinator, { ...machine, ledger: [] })
  coordinator.hub.sent.delete(machine.id)
  return orders
}

export const sendResults = ({ coordinator, machine }: Link): Promise<void> =>
  sendPendingStepResults(coordinator, machine)

const sendFacts = async (
  { coordinator: { handlers }, site, machine }: Link,
  session: HubSession,
): Promise<void> => {
  const nodes = Object.entries(site.k3s.nodes).map(([name, node]) => ({ name, ...node }))
  if (isServer(machine) && works(site, machine))
    await handlers.nodes(session, { reading: 1, part: 0, parts: 1, nodes }, ARRIVAL)
  await handlers.facts(session, factsOf(site, machine), ARRIVAL)
}

/** Sends a machine's heartbeat, and whichever of its inventory and facts is due. */
export const sendReports = async (link: Link): Promise<void> => {
  const { coordinator, site, machine } = link
  const { hub, handlers, clock, context } = coordinator
  const session = hub.session(machine.id)
  const last = session && reported.get(session)
  if (session === undefined || last === undefined) return
  const inventory = [machine.certificatesEndAt, Math.floor(clock.now() / INVENTORY_INTERVAL_MS)].join()
  const ageMs = { hardware: 0, network: 0, state: 0 }
  if (last['inventory'] !== inventory)
    await handlers.inventory(session, { ageMs, sections: inventoryOf(site, machine) }, ARRIVAL)
  const signature = siteSignatureOf(site)
  const isAsked = awaitedChecksOf(context.state).has(machine.id)
  const isUnchanged = !isAsked && last['facts'] === machine.facts && last['signature'] === signature
  Object.assign(last, { inventory, signature, facts: machine.facts })
  const heartbeat = {
    uptimeS: 1,
    wallTime: clock.now() + machine.clockOffsetMs,
    openOrders: machine.running.size,
  }
  await handlers.heartbeat(session, { ...heartbeat, ...(isUnchanged ? { factsAgeMs: 0 } : {}) }, ARRIVAL)
  if (!isUnchanged) await sendFacts(link, session)
}
