import type { Executor, HostPollResult, ReportOutbox } from '@drover/agent'
import type { VerifyKey } from '@drover/protocol/node'
import type { TestHost } from '../wire/identity.ts'
import { type SimFrame, type SimLink, sendFrame } from './link.ts'
import type { SimTask } from './timeline.ts'
import type { SimMachine, Simulation } from './simulation.ts'

/**
 * An injected crash that kills the process or cuts the power after `left` more crash points. There is one
 * before and one after each journal append.
 */
export type InjectedCrash = { left: number; readonly what: 'process' | 'power' }

/**
 * A simulated Drover agent that runs the real executor and step runner on real journal files. Its in-memory
 * state is lost when the process dies.
 */
export type SimAgent = {
  readonly state: Simulation
  readonly machine: SimMachine
  readonly keys: TestHost
  readonly coordinatorKey: VerifyKey
  /** The journal directory. */
  readonly dir: string
  /** Opens a session with the coordinator. Returns false if the coordinator is down. */
  readonly dial: (agent: SimAgent, link: SimLink) => Promise<boolean>
  /** Called when a child process starts executing a step, and again when it ends. */
  readonly onStep: (agent: SimAgent, order: string, isOver: boolean) => void
  /** Called with the text of each step order that arrives from the coordinator. */
  readonly onOrder: (text: string) => void
  /** A function to kill the child process of each running attempt. */
  readonly children: Map<string, () => void>
  resident: SimAgentProcess | null
  trap: InjectedCrash | null
}

/**
 * The in-memory state of a Drover agent's main process. `lastReport` has the host state that was last sent
 * and the timer for the next poll.
 */
export type SimAgentProcess = {
  readonly work: SimTask
  readonly executor: Executor
  readonly outbox: ReportOutbox
  readonly acks: Map<number, { readonly resolve: () => void; readonly reject: (error: Error) => void }>
  link: SimLink | null
  hasReachedCoordinator: boolean
  everyMs: number
  until: number
  watchedUntil: number
  /** The next report is sent even if nothing has changed. */
  isOwed: boolean
  lastRead: { readonly hostState: string; readonly reading: HostPollResult } | null
  lastReport: { text: string; nodes: string; reading: number; at: number; timer: () => void }
  sent: number
}

/**
 * Sends a frame to the coordinator, or rejects if there is no session. This doesn't retry, because the outbox
 * resends step results.
 */
export const sendToCoordinator = (
  agent: SimAgent,
  resident: SimAgentProcess,
  { frame, ack }: { readonly frame: SimFrame; readonly ack: boolean },
): Promise<void> => {
  const { link } = resident
  if (link === null || !link.ends.agent.isOpen) return Promise.reject(new Error('not connected'))
  resident.sent += 1
  const id = resident.sent
  sendFrame(agent.state, link, {
    to: 'coordinator',
    frame: { t: frame.t, body: structuredClone({ id, body: frame.body }) },
  })
  return ack
    ? new Promise((resolve, reject) => void resident.acks.set(id, { resolve, reject }))
    : Promise.resolve()
}
