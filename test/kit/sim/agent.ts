import { appendFileSync, mkdirSync, readdirSync, rmSync } from 'node:fs'
import {
  type JournalAppendHook,
  type AttemptId,
  createExecutor,
  createReportOutbox,
  encodeRecord,
  type Executor,
  type JournalRecord,
  journalFileName,
  runJournaledOrder,
} from '@drover/agent'
import type { ToAgentBody, OrderReport } from '@drover/protocol'
import type { SignedOrderText } from '@drover/protocol/wire'
import { scriptedInventoryOf } from '../coordinator/scripted-host.ts'
import { type SimAgentProcess, type SimAgent, sendToCoordinator } from './agent-state.ts'
import { detectExistingK3s } from './detect-existing-k3s.ts'
import { createSimHost } from './host.ts'
import { startHeartbeat, type SimFrame, hangUp, type SimLink, createLinkEndpoint } from './link.ts'
import { bootMachine, cutPower } from './systemd.ts'
import { scheduleFactsReport } from './report-facts.ts'
import type { SimTask } from './timeline.ts'
import { randomBetween, COORDINATOR_NAME, canSend } from './simulation.ts'

class Killed extends Error {}

const RESTART_DELAY_MS = { min: 500, max: 3_000 } as const
const keyOf = ({ order, attempt }: AttemptId): string => journalFileName({ order, attempt })

/** Kills the Drover agent's main process but not its step processes. systemd restarts it. */
export const killAgentMainProcess = (agent: SimAgent): void => {
  endResident(agent, true)
  startSoon(agent)
}

const endResident = (agent: SimAgent, notifiesPeer: boolean): void => {
  const { state: sim, resident } = agent
  if (resident === null) return
  agent.resident = null
  resident.executor.stop()
  sim.timeline.end(resident.work)
  if (resident.link !== null) hangUp(sim, resident.link, { side: 'agent', notifiesPeer })
}

const startSoon = (agent: SimAgent): void => {
  const { state: sim, machine } = agent
  const { boots } = machine
  sim.timeline.after(randomBetween(sim, RESTART_DELAY_MS.min, RESTART_DELAY_MS.max), () => {
    if (machine.isOn && machine.boots === boots && agent.resident === null) startSimAgentProcess(agent)
  })
}

/** Kills all step processes. The Drover agent's main process restarts them. */
export const killStepProcesses = (agent: SimAgent): void => {
  for (const end of agent.children.values()) end()
}

/** Powers a host off and boots it again after `forMs`. Data that wasn't on disk yet is lost. */
export const powerOffHost = (
  agent: SimAgent,
  { forMs, isOrderly }: { readonly forMs: number; readonly isOrderly: boolean },
): void => {
  const { state: sim, machine } = agent
  if (!machine.isOn) return
  sim.note(
    `${machine.name}: ${isOrderly ? 'reboots' : 'loses its power'} for ${String(Math.round(forMs / 1000))} s`,
  )
  endResident(agent, isOrderly)
  killStepProcesses(agent)
  cutPower(sim, machine)
  for (const name of readdirSync(agent.dir)) if (name.includes('.said')) rmSync(`${agent.dir}/${name}`)
  sim.timeline.after(forMs, () => {
    if (machine.isGone) return
    bootMachine(sim, machine)
    startSoon(agent)
  })
}

/** Powers a host off permanently, even if it was already off and due to boot. */
export const loseHostPermanently = (agent: SimAgent): void => {
  agent.machine.isGone = true
  agent.state.note(`${agent.machine.name}: never comes back`)
  powerOffHost(agent, { forMs: 0, isOrderly: false })
}

/** Simulates a power cut in the middle of a journal append, before the record was acknowledged. */
const writeTornRecord = (agent: SimAgent, id: AttemptId, record: JournalRecord): void => {
  const bytes = encodeRecord(record)
  appendFileSync(
    `${agent.dir}/${journalFileName(id)}`,
    bytes.subarray(0, Math.floor(agent.state.random() * bytes.length)),
  )
}

/**
 * Returns the hook that runs before and after each journal append. It counts down an injected crash and
 * triggers it at zero.
 */
const hookOf =
  (
    agent: SimAgent,
    of: { readonly work: SimTask; readonly die: () => void; readonly id?: AttemptId },
  ): JournalAppendHook =>
  (when, record) => {
    if (of.work.dead) throw new Killed('killed')
    const { trap, state: sim, machine } = agent
    if (trap === null) return
    trap.left -= 1
    if (trap.left > 0) return
    agent.trap = null
    sim.note(`${machine.name}: ${trap.what} dies ${when} ${record.type}`)
    if (trap.what === 'power') {
      if (when === 'before' && of.id !== undefined) writeTornRecord(agent, of.id, record)
      powerOffHost(agent, { forMs: randomBetween(sim, 10_000, 60_000), isOrderly: false })
    } else of.die()
    throw new Killed('killed')
  }

const startChild = (agent: SimAgent, id: AttemptId, limitMs: number): void => {
  const { state: sim, machine, children, keys, dir } = agent
  const work = sim.timeline.begin()
  const gone = (): void => {
    if (!work.dead) agent.onStep(agent, id.order, true)
    sim.timeline.end(work)
    if (children.get(keyOf(id)) === gone) children.delete(keyOf(id))
  }
  children.set(keyOf(id), gone)
  agent.onStep(agent, id.order, false)
  sim.timeline.after(limitMs, gone)
  const timeout = (ms: number): AbortSignal => {
    const ends = new AbortController()
    sim.timeline.after(ms, () => {
      if (!work.dead) ends.abort()
    })
    return ends.signal
  }
  runJournaledOrder(id, {
    dir,
    host: (signal) => createSimHost({ state: sim, machine, caller: { work, by: id.order, signal } }),
    coordinatorKey: async () => agent.coordinatorKey,
    sealKey: async () => keys.sealSecret,
    hook: hookOf(agent, { work, die: gone, id }),
    clock: { monotonic: sim.timeline.now, timeout },
  }).then(gone, (error: unknown) => {
    if (!(error instanceof Killed)) sim.note(`${machine.name}: a step broke: ${String(error)}`)
    gone()
  })
}

const executorOf = (agent: SimAgent, work: SimTask): Executor => {
  const { state: sim, machine, dir, children } = agent
  return createExecutor({
    dir,
    host: createSimHost({ state: sim, machine, caller: { work, by: null } }),
    hostId: machine.id,
    coordinatorKey: () => agent.coordinatorKey,
    serverNow: () =>
      agent.resident?.work === work && agent.resident.hasReachedCoordinator
        ? sim.timeline.now() + sim.clock.served
        : null,
    launcher: {
      start: async (id, limitMs) => startChild(agent, id, limitMs),
      isRunning: async (id) => children.has(keyOf(id)),
    },
    onReport: (report) => onOrderReport(agent, work, report),
    onWarning: (text) => work.dead || sim.note(`${machine.name}: ${text}`),
    pollIntervalMs: 1_000,
    pause: (ms) => sim.timeline.pause(work, ms),
    hook: hookOf(agent, { work, die: () => killAgentMainProcess(agent) }),
  })
}

const onOrderReport = (agent: SimAgent, work: SimTask, report: OrderReport): void => {
  const { resident } = agent
  if (resident === null || resident.work !== work) return
  resident.outbox.deliver(report)
}

/**
 * Starts the Drover agent's main process, which resumes the steps in its journal and connects to the
 * coordinator.
 */
export const startSimAgentProcess = (agent: SimAgent): void => {
  const { state: sim } = agent
  mkdirSync(agent.dir, { recursive: true })
  const work = sim.timeline.begin(false)
  const executor = executorOf(agent, work)
  const outbox = createReportOutbox({
    orders: {
      pending: executor.pending,
      acknowledge: (ended) => {
        if (!work.dead) executor.acknowledge(ended)
      },
    },
    send: (body, ack) =>
      agent.resident === null
        ? Promise.reject(new Error('not connected'))
        : sendToCoordinator(agent, agent.resident, { frame: { t: 'report', body }, ack }),
    onStored: () => work.dead || scheduleFactsReport(agent, resident, { ms: 20, isOwed: true }),
  })
  const resident: SimAgentProcess = {
    work,
    executor,
    outbox,
    acks: new Map(),
    link: null,
    hasReachedCoordinator: false,
    everyMs: 0,
    until: 0,
    watchedUntil: 0,
    isOwed: false,
    sent: 0,
    lastRead: null,
    lastReport: { text: '', nodes: '', reading: 0, at: 0, timer: () => undefined },
  }
  agent.resident = resident
  executor.start()
  scheduleFactsReport(agent, resident, { ms: 1_000, isOwed: false })
  dialSoon(agent, resident, 100)
}

const dialSoon = (agent: SimAgent, resident: SimAgentProcess, ms: number): void => {
  agent.state.timeline.after(ms, async () => {
    if (resident.work.dead || resident.link !== null) return
    const { state: sim, machine } = agent
    if (
      !canSend(sim, machine.name, COORDINATOR_NAME) ||
      !canSend(sim, COORDINATOR_NAME, machine.name) ||
      !(await open(agent, resident))
    ) {
      dialSoon(agent, resident, randomBetween(sim, 1_000, 4_000))
    }
  })
}

const open = async (agent: SimAgent, resident: SimAgentProcess): Promise<boolean> => {
  const { state: sim, machine } = agent
  const failAll = (): void => {
    for (const { reject } of resident.acks.values()) reject(new Error('the session ended'))
    resident.acks.clear()
  }
  const agentEnd = createLinkEndpoint(sim, {
    take: (frame) => handleFrame(agent, resident, frame),
    closed: async () => {
      resident.link = null
      failAll()
      dialSoon(agent, resident, randomBetween(sim, 500, 3_000))
    },
  })
  const link: SimLink = {
    machine: machine.name,
    ends: {
      agent: agentEnd,
      coordinator: createLinkEndpoint(sim, { take: async () => undefined, closed: async () => undefined }),
    },
  }
  resident.link = link
  if (!(await agent.dial(agent, link))) {
    resident.link = null
    return false
  }
  Object.assign(resident, { hasReachedCoordinator: true })
  startHeartbeat(sim, link, 'agent')
  startHeartbeat(sim, link, 'coordinator')
  resident.outbox.resend()
  await sendInventoryPeriodically(agent, resident, link)
  scheduleFactsReport(agent, resident, { ms: 10, isOwed: true })
  return true
}

/** The inventory is resent while the session lasts, because the planner doesn't use stale inventories. */
const INVENTORY_INTERVAL_MS = 600_000

const sendInventory = async (agent: SimAgent, resident: SimAgentProcess): Promise<void> => {
  const sections = scriptedInventoryOf(agent.machine)
  const state = { ...sections.state, ...detectExistingK3s(agent.state, agent.machine) }
  await sendToCoordinator(agent, resident, {
    frame: {
      t: 'inventory',
      body: { ageMs: { hardware: 0, network: 0, state: 0 }, sections: { ...sections, state } },
    },
    ack: false,
  })
}

const sendInventoryPeriodically = async (
  agent: SimAgent,
  resident: SimAgentProcess,
  link: SimLink,
): Promise<void> => {
  if (resident.work.dead || resident.link !== link) return
  await sendInventory(agent, resident)
  agent.state.timeline.after(INVENTORY_INTERVAL_MS, () => sendInventoryPeriodically(agent, resident, link))
}

const handleFrame = async (
  agent: SimAgent,
  resident: SimAgentProcess,
  { t, body }: SimFrame,
): Promise<void> => {
  if (resident.work.dead) return
  if (t === 'order') {
    const signed = body as SignedOrderText
    agent.onOrder(signed.order)
    return resident.executor.submit(signed)
  }
  if (t === 'ack') {
    resident.acks.get(body as number)?.resolve()
    resident.acks.delete(body as number)
  }
  if (t === 'inventory.refresh') return sendInventory(agent, resident)
  if (t !== 'observe') return
  const { everyMs, forMs, watch } = body as ToAgentBody<'observe'>
  const until = agent.state.timeline.now() + forMs
  Object.assign(resident, watch === undefined ? { everyMs, until } : { watchedUntil: until })
  scheduleFactsReport(agent, resident, { ms: 20, isOwed: watch === undefined })
}
