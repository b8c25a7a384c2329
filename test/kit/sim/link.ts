import { between, COORDINATOR, isOpen, type SimWorld } from './world.ts'

/** A decoded message in transit. */
export type Frame = { readonly t: string; readonly body: unknown }

/** One end of a simulated session, with its frame handler and close handler. */
export type End = {
  isOpen: boolean
  heardAt: number
  lastAt: number
  readonly take: (frame: Frame) => Promise<void>
  readonly closed: () => Promise<void>
}

export type Side = 'agent' | 'coordinator'

/**
 * A simulated session between a host and the coordinator. Frames arrive in order unless network faults
 * reorder them, and are delayed during a partition.
 */
export type Link = { readonly machine: string; readonly ends: Record<Side, End> }

const SILENT = 30_000
const BEAT = 10_000
const AGAIN = 400

/** Creates an open endpoint whose idle timer starts now. */
export const newEnd = (world: SimWorld, does: Pick<End, 'take' | 'closed'>): End => ({
  isOpen: true,
  heardAt: world.timeline.now(),
  lastAt: 0,
  ...does,
})

const isWayOpen = (world: SimWorld, { machine }: Link, to: Side): boolean =>
  to === 'agent' ? isOpen(world, COORDINATOR, machine) : isOpen(world, machine, COORDINATOR)

/**
 * Runs a callback at the receiving endpoint once the path is open, unless that endpoint has closed by then.
 */
const bring = (
  world: SimWorld,
  about: { readonly link: Link; readonly to: Side; readonly what: (end: End) => Promise<void> },
  ms: number,
): void => {
  world.timeline.after(ms, async () => {
    const end = about.link.ends[about.to]
    if (!end.isOpen) return
    if (!isWayOpen(world, about.link, about.to)) return bring(world, about, AGAIN)
    end.heardAt = world.timeline.now()
    await about.what(end)
  })
}

const happens = (world: SimWorld, ofHundred: number): boolean => world.random() * 100 < ofHundred

const TWICE: ReadonlySet<string> = new Set(['order', 'report', 'observe'])

export const send = (
  world: SimWorld,
  link: Link,
  { to, frame }: { readonly to: Side; readonly frame: Frame },
): void => {
  const { weather, timeline } = world
  const end = link.ends[to]
  const way = between(world, 1, weather.delay)
  const what = (at: End): Promise<void> => at.take(frame)
  if (TWICE.has(frame.t) && happens(world, weather.twice))
    bring(world, { link, to, what }, way + between(world, 1, 3_000))
  if (happens(world, weather.late)) return bring(world, { link, to, what }, way + between(world, 100, 3_000))
  end.lastAt = Math.max(end.lastAt, timeline.now() + way)
  bring(world, { link, to, what }, end.lastAt - timeline.now())
}

const over = async (end: End): Promise<void> => {
  if (!end.isOpen) return
  end.isOpen = false
  await end.closed()
}

/** Closes one side of a link. The peer is only notified if the closing side's kernel is still running. */
export const hangUp = (
  world: SimWorld,
  link: Link,
  { side, isTold }: { readonly side: Side; readonly isTold: boolean },
): void => {
  link.ends[side].isOpen = false
  if (isTold)
    bring(
      world,
      { link, to: side === 'agent' ? 'coordinator' : 'agent', what: over },
      between(world, 1, world.weather.delay),
    )
}

/** Sends a heartbeat every 10 s, and closes the endpoint after 30 s without traffic. */
export const beat = (world: SimWorld, link: Link, side: Side): void => {
  world.timeline.after(BEAT, async () => {
    const end = link.ends[side]
    if (!end.isOpen) return
    if (world.timeline.now() - end.heardAt > SILENT) return over(end)
    send(world, link, {
      to: side === 'agent' ? 'coordinator' : 'agent',
      frame: { t: 'heartbeat', body: null },
    })
    beat(world, link, side)
  })
}
