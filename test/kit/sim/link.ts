import { randomBetween, COORDINATOR_NAME, canSend, type Simulation } from './simulation.ts'

/** A decoded message in transit. */
export type SimFrame = { readonly t: string; readonly body: unknown }

/** One end of a simulated session, with its frame handler and close handler. */
export type LinkEndpoint = {
  isOpen: boolean
  receivedAt: number
  lastAt: number
  readonly take: (frame: SimFrame) => Promise<void>
  readonly closed: () => Promise<void>
}

export type LinkSide = 'agent' | 'coordinator'

/**
 * A simulated session between a host and the coordinator. Frames arrive in order unless network faults
 * reorder them, and are delayed during a partition.
 */
export type SimLink = { readonly machine: string; readonly ends: Record<LinkSide, LinkEndpoint> }

const IDLE_TIMEOUT_MS = 30_000
const HEARTBEAT_MS = 10_000
const RETRANSMIT_MS = 400

/** Creates an open endpoint whose idle timer starts now. */
export const createLinkEndpoint = (
  sim: Simulation,
  handlers: Pick<LinkEndpoint, 'take' | 'closed'>,
): LinkEndpoint => ({
  isOpen: true,
  receivedAt: sim.timeline.now(),
  lastAt: 0,
  ...handlers,
})

const isPathOpen = (sim: Simulation, { machine }: SimLink, to: LinkSide): boolean =>
  to === 'agent' ? canSend(sim, COORDINATOR_NAME, machine) : canSend(sim, machine, COORDINATOR_NAME)

/** Runs a callback at the receiving endpoint once the path is open, unless that endpoint has closed by then. */
const deliver = (
  sim: Simulation,
  options: {
    readonly link: SimLink
    readonly to: LinkSide
    readonly what: (end: LinkEndpoint) => Promise<void>
  },
  ms: number,
): void => {
  sim.timeline.after(ms, async () => {
    const end = options.link.ends[options.to]
    if (!end.isOpen) return
    if (!isPathOpen(sim, options.link, options.to)) return deliver(sim, options, RETRANSMIT_MS)
    end.receivedAt = sim.timeline.now()
    await options.what(end)
  })
}

const happens = (sim: Simulation, percent: number): boolean => sim.random() * 100 < percent

const DUPLICABLE_TYPES: ReadonlySet<string> = new Set(['order', 'report', 'observe'])

export const sendFrame = (
  sim: Simulation,
  link: SimLink,
  { to, frame }: { readonly to: LinkSide; readonly frame: SimFrame },
): void => {
  const { conditions, timeline } = sim
  const end = link.ends[to]
  const delayMs = randomBetween(sim, 1, conditions.delay)
  const what = (at: LinkEndpoint): Promise<void> => at.take(frame)
  if (DUPLICABLE_TYPES.has(frame.t) && happens(sim, conditions.twice))
    deliver(sim, { link, to, what }, delayMs + randomBetween(sim, 1, 3_000))
  if (happens(sim, conditions.late))
    return deliver(sim, { link, to, what }, delayMs + randomBetween(sim, 100, 3_000))
  end.lastAt = Math.max(end.lastAt, timeline.now() + delayMs)
  deliver(sim, { link, to, what }, end.lastAt - timeline.now())
}

const closeEndpoint = async (end: LinkEndpoint): Promise<void> => {
  if (!end.isOpen) return
  end.isOpen = false
  await end.closed()
}

/** Closes one side of a link. The peer is only notified if the closing side's kernel is still running. */
export const hangUp = (
  sim: Simulation,
  link: SimLink,
  { side, notifiesPeer }: { readonly side: LinkSide; readonly notifiesPeer: boolean },
): void => {
  link.ends[side].isOpen = false
  if (notifiesPeer)
    deliver(
      sim,
      { link, to: side === 'agent' ? 'coordinator' : 'agent', what: closeEndpoint },
      randomBetween(sim, 1, sim.conditions.delay),
    )
}

/** Sends a heartbeat every 10 s, and closes the endpoint after 30 s without traffic. */
export const startHeartbeat = (sim: Simulation, link: SimLink, side: LinkSide): void => {
  sim.timeline.after(HEARTBEAT_MS, async () => {
    const end = link.ends[side]
    if (!end.isOpen) return
    if (sim.timeline.now() - end.receivedAt > IDLE_TIMEOUT_MS) return closeEndpoint(end)
    sendFrame(sim, link, {
      to: side === 'agent' ? 'coordinator' : 'agent',
      frame: { t: 'heartbeat', body: null },
    })
    startHeartbeat(sim, link, side)
  })
}
