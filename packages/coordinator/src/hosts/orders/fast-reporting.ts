import { type Plan, type HostId, etcdStaleAfterMs, type Time } from '@drover/protocol'
import type { Context } from '../../fleet/context.ts'
import { serverIdsIn } from '../../fleet/state/queries.ts'

type Deps = Pick<Context, 'state' | 'log' | 'now' | 'hub'>

/**
 * During an etcd membership change, servers report every second. More often would take CPU from k3s while it
 * starts. Each request to do so lasts 20 s and is renewed halfway through.
 */
const MEMBERSHIP_PACE = { everyMs: 1_000, forMs: 20_000 } as const

/** Whether a plan adds, removes or restarts etcd members. */
export const changesEtcdMembers = ({ phases }: Plan): boolean =>
  phases.some(({ lines }) => lines.some(({ action }) => action.class === 'membership'))

type StateAndClock = Pick<Context, 'state' | 'now'>

const remainingMs = ({ state, now }: StateAndClock, host: HostId): number =>
  (state.live.get(host)?.fastReporting?.until ?? 0) - now()

/** Whether a host is currently reporting at the faster rate used for etcd membership changes. */
export const isFastReporting = (at: StateAndClock, host: HostId): boolean => remainingMs(at, host) > 0

/** Whether a k3s server's last report is too old to base an etcd membership change on. */
export const hasStaleEtcdFacts = ({ state, now }: StateAndClock, host: HostId): boolean => {
  const facts = state.hosts.get(host)?.facts ?? null
  return (
    facts !== null && facts.value.facts.k3s !== null && now() - facts.seenAt > etcdStaleAfterMs(facts.readMs)
  )
}

/**
 * Asks a connected server to keep reporting at the faster rate. Returns when its fast reporting began, or
 * null if it isn't connected.
 */
const renewFastReporting = (context: Deps, host: HostId): Time | null => {
  const { state, now, log } = context
  const [session, live] = [context.hub().session(host), state.live.get(host)]
  if (session?.state !== 'active' || live?.online !== true) return null
  const since =
    live.fastReporting !== undefined && isFastReporting(context, host) ? live.fastReporting.since : now()
  if (remainingMs(context, host) > MEMBERSHIP_PACE.forMs / 2) return since
  state.live.set(host, { ...live, fastReporting: { since, until: now() + MEMBERSHIP_PACE.forMs } })
  session
    .send('observe', MEMBERSHIP_PACE)
    .catch((error: unknown) => log.warn({ host, error }, "couldn't ask a server to report more often"))
  return since
}

/**
 * Asks all servers to report every second, because etcd membership changes need recent reports. Returns the
 * servers with older reports that still have time to respond. The caller should wait for those, or the
 * planner would treat them as unreachable.
 */
export const requestFastReporting = (context: Deps, roles: Plan['resolved']['roles']): readonly HostId[] => {
  const awaited: HostId[] = []
  for (const host of serverIdsIn(roles)) {
    const since = renewFastReporting(context, host)
    const limitMs = etcdStaleAfterMs(context.state.hosts.get(host)?.facts?.readMs)
    if (since !== null && context.now() - since < limitMs && hasStaleEtcdFacts(context, host))
      awaited.push(host)
  }
  return awaited
}
