import { type ForAgent, type Forecast, type HostId, STALE_AFTER, type Time } from '@drover/protocol'
import type { Context } from '../context.ts'

/**
 * How often etcd members report during a membership change, and for how long per request. The request is
 * renewed at half time.
 */
const PACE = { everyMs: 250, forMs: 20_000 } as const
/** For mere restarts, faster reporting gains nothing and takes CPU from k3s while it starts. */
const RESTARTS = { ...PACE, everyMs: 1_000 } as const

const paceOf = ({ phases }: Forecast): ForAgent<'observe'> =>
  phases.some(({ lines }) =>
    lines.some(({ action }) => action.class === 'membership' && action.kind !== 'k3s.start'),
  )
    ? PACE
    : RESTARTS

/** Whether a plan adds, removes or restarts etcd members. */
export const changesMembers = ({ phases }: Forecast): boolean =>
  phases.some(({ lines }) => lines.some(({ action }) => action.class === 'membership'))

type At = Pick<Context, 'world' | 'now'>

const leftMs = ({ world, now }: At, host: HostId): number => (world.live.get(host)?.paced?.until ?? 0) - now()

/** Whether a host is currently reporting at the faster rate used for etcd membership changes. */
export const isPaced = (at: At, host: HostId): boolean => leftMs(at, host) > 0

/** Whether a k3s server's last report is too old to base an etcd membership change on. */
export const isOutdated = ({ world, now }: At, host: HostId): boolean => {
  const facts = world.hosts.get(host)?.facts ?? null
  return facts !== null && facts.value.facts.k3s !== null && now() - facts.seenAt > STALE_AFTER.etcd
}

/**
 * Keeps a connected server reporting at the faster rate. Returns since when it has, or null if it isn't
 * connected.
 */
const keepPaced = (context: Context, host: HostId, forecast: Forecast): Time | null => {
  const { world, now, log } = context
  const [session, live] = [context.hub().session(host), world.live.get(host)]
  if (session?.state !== 'active' || live?.online !== true) return null
  const since = live.paced !== undefined && isPaced(context, host) ? live.paced.since : now()
  if (leftMs(context, host) > PACE.forMs / 2) return since
  world.live.set(host, { ...live, paced: { since, until: now() + PACE.forMs } })
  session
    .send('observe', paceOf(forecast))
    .catch((error: unknown) => log.warn({ host, error }, "couldn't ask a server to report more often"))
  return since
}

/**
 * Has all servers report up to four times a second, because etcd membership changes only use facts less than
 * 5 s old. Returns the servers whose facts are older but that still have time to respond. Deciding now would
 * wrongly treat them as unreachable.
 */
export const paceMembers = (
  context: Context,
  roles: Forecast['settled']['roles'],
  forecast: Forecast,
): readonly HostId[] => {
  const awaited: HostId[] = []
  for (const host of Object.keys(roles) as HostId[]) {
    const since = roles[host] === 'server' ? keepPaced(context, host, forecast) : null
    if (since !== null && context.now() - since < STALE_AFTER.etcd && isOutdated(context, host))
      awaited.push(host)
  }
  return awaited
}
