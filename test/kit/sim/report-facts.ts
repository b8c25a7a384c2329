import { type HostPollResult, readFacts, readFences, readJournalHead } from '@drover/agent'
import type { HelloFacts } from '@drover/protocol/wire'
import { type SimAgentProcess, type SimAgent, sendToCoordinator } from './agent-state.ts'
import { readLocalMembership } from './datastore.ts'
import { createSimHost, serializeObservableState, readSimClusterApi } from './host.ts'
import { countCall } from './simulation.ts'

/**
 * The minimum intervals between a host's state reports, in ms. Reading the state costs real CPU time, so the
 * simulation limits how often it happens.
 */
const REPORT_INTERVAL_MS = { observed: 1_500, rest: 15_000, silent: 30_000 } as const

/** Schedules the host's next state report, replacing the pending one. */
export const scheduleFactsReport = (
  agent: SimAgent,
  resident: SimAgentProcess,
  { ms, isOwed }: { readonly ms: number; readonly isOwed: boolean },
): void => {
  const { state: sim } = agent
  resident.lastReport.timer()
  resident.isOwed ||= isOwed
  resident.lastReport.timer = sim.timeline.after(ms, async () => {
    if (resident.work.dead) return
    await reportFacts(agent, resident)
    const isObserved = sim.timeline.now() < Math.max(resident.until, resident.watchedUntil)
    scheduleFactsReport(agent, resident, {
      ms: isObserved ? Math.max(REPORT_INTERVAL_MS.observed, resident.everyMs) : REPORT_INTERVAL_MS.rest,
      isOwed: false,
    })
  })
}

/**
 * The planner restarts a running k3s for a fault only if its start is old. Simulated hosts don't report that
 * age, so it is added for a member that a test has removed.
 */
const withStartAge = (
  { state: sim, machine }: Pick<SimAgent, 'state' | 'machine'>,
  reading: HostPollResult,
): HostPollResult => {
  const own = sim.conditions.removal === undefined ? null : readLocalMembership(sim, machine)
  if (own === null || !own.store.gone.has(own.member)) return reading
  return { ...reading, facts: { ...reading.facts, drift: { ...reading.facts.drift, start: 'old' } } }
}

/**
 * Reads the host's state, reusing the last result if nothing changed. Most polls find no change, and
 * rereading would take a third of a simulation's CPU time.
 */
const readFactsIfChanged = async (
  { state: sim, machine }: SimAgent,
  resident: SimAgentProcess,
): Promise<HostPollResult> => {
  const hostState = serializeObservableState(sim, machine)
  if (resident.lastRead?.hostState === hostState) return resident.lastRead.reading
  const read = await readFacts({
    host: createSimHost({ state: sim, machine, caller: { work: resident.work, by: null } }),
    cluster: async () => readSimClusterApi(sim, machine),
  })
  const reading = withStartAge({ state: sim, machine }, read)
  resident.lastRead = { hostState, reading }
  return reading
}

const reportFacts = async (agent: SimAgent, resident: SimAgentProcess): Promise<void> => {
  const { state: sim } = agent
  const { isOwed } = resident
  resident.isOwed = false
  if (resident.link === null) return
  const reading = await readFactsIfChanged(agent, resident)
  const text = JSON.stringify(reading)
  const now = sim.timeline.now()
  const { lastReport } = resident
  if (
    !isOwed &&
    text === lastReport.text &&
    now - lastReport.at < REPORT_INTERVAL_MS.silent &&
    now >= resident.until
  )
    return
  Object.assign(lastReport, { text, at: now })
  countCall(sim, 'agent.report')
  const cluster = await reportNodes(agent, resident, reading.cluster)
  await sendToCoordinator(agent, resident, {
    frame: { t: 'facts', body: { ageMs: 0, facts: reading.facts, cluster } },
    ack: false,
  })
}

/** Sends a server's Node list. It must go before the state report that refers to it. */
const reportNodes = async (
  agent: SimAgent,
  resident: SimAgentProcess,
  cluster: HostPollResult['cluster'],
): Promise<{ ready: boolean; nodes: number | null } | null> => {
  if (cluster === null) return null
  if (cluster.nodes === null) return { ready: cluster.ready, nodes: null }
  const { lastReport } = resident
  const nodes = JSON.stringify(cluster.nodes)
  if (nodes !== lastReport.nodes) Object.assign(lastReport, { nodes, reading: lastReport.reading + 1 })
  await sendToCoordinator(agent, resident, {
    frame: { t: 'nodes', body: { reading: lastReport.reading, part: 0, parts: 1, nodes: cluster.nodes } },
    ack: false,
  })
  return { ready: cluster.ready, nodes: lastReport.reading }
}

/** Builds what a host reports about itself in the handshake's HELLO message. */
export const helloFactsOf = async ({ state: sim, machine, keys }: SimAgent): Promise<HelloFacts> => {
  const host = createSimHost({ state: sim, machine, caller: { work: sim.timeline.begin(false), by: null } })
  const boots = String(machine.boots).padStart(12, '0')
  return {
    ...keys.facts,
    bootId: `00000000-0000-4000-8000-${boots}`,
    bootCount: machine.boots,
    journalHead: await readJournalHead(host),
    maxEpochSeen: (await readFences(host)).epoch,
  }
}
