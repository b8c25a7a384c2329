// Asks hosts for what a run needs sooner than their full readings bring it.
import { etcdStaleAfterMs, type HostId, type ToAgentBody } from '@drover/protocol'
import type { Watches } from '../../core/reconciler/choose-watches.ts'
import type { Context } from '../../fleet/context.ts'
import type { HostConnection } from '../../fleet/state/fleet-state.ts'
import type { HostRow } from '../../store/hosts.ts'
import { mayReceive } from '../../fleet/hub/index.ts'

type StateAndClock = Pick<Context, 'state' | 'now'>
type Deps = StateAndClock & Pick<Context, 'log' | 'hub'>

/** A watch ends by itself if the coordinator dies. It is renewed halfway through. */
const WATCH_MS = 20_000
/** Sends the request and notes it with the host's connection, unless the host isn't connected. */
const observe = (
  { state, log, hub }: Deps,
  host: HostId,
  { body, note }: { readonly body: ToAgentBody<'observe'>; readonly note: Partial<HostConnection> },
): void => {
  const session = hub().session(host)
  const live = state.live.get(host)
  if (session?.state !== 'active' || live?.online !== true || !mayReceive(session)) return
  state.live.set(host, { ...live, ...note })
  session
    .send('observe', body)
    .catch((error: unknown) => log.warn({ host, error }, "couldn't ask a host for its facts"))
}

const updateWatch = (context: Deps, host: HostId, { everyMs, hosts }: Watches): void => {
  const now = context.now()
  const current = context.state.live.get(host)?.watch
  const watch = [...(hosts.get(host) ?? [])]
  if (watch.length === 0) {
    if (current !== undefined)
      observe(context, host, { body: { everyMs, forMs: 0, watch }, note: { watch: undefined } })
    return
  }
  const body = { everyMs, forMs: WATCH_MS, watch }
  const request = JSON.stringify(body)
  if (current?.request !== request || Math.abs(now - current.at) >= WATCH_MS / 2)
    observe(context, host, { body, note: { watch: { request, at: now } } })
}

/** Starts, renews and ends the watches of a cluster's members. */
export const updateWatches = (context: Deps, members: readonly HostId[], watches: Watches): void => {
  for (const host of members) updateWatch(context, host, watches)
}

const requestReport = (context: Deps, host: HostId, note: Partial<HostConnection>): void =>
  observe(context, host, { body: { everyMs: 1000, forMs: 0 }, note })

/** Whether a k3s server's last report is too old to base an etcd membership change on. */
export const hasStaleEtcdFacts = ({ state, now }: StateAndClock, host: HostId): boolean => {
  const facts = state.hosts.get(host)?.facts ?? null
  return (
    facts !== null && facts.value.facts.k3s !== null && now() - facts.seenAt > etcdStaleAfterMs(facts.readMs)
  )
}

/**
 * Requests a new report from each server whose last report is too old, and returns the servers that still
 * have time to answer. The caller should wait for these servers, or the planner would treat them as
 * unreachable.
 */
export const requestEtcdFacts = (context: Deps, servers: readonly HostId[]): readonly HostId[] => {
  const { state, now } = context
  const isInTime = (host: HostId): boolean =>
    now() - (state.live.get(host)?.factsAskedAt ?? -Infinity) <
    etcdStaleAfterMs(state.hosts.get(host)?.facts?.readMs)
  const stale = servers.filter((host) => hasStaleEtcdFacts(context, host))
  for (const host of stale.filter((one) => !isInTime(one)))
    requestReport(context, host, { factsAskedAt: state.live.get(host)?.factsAskedAt ?? now() })
  return stale.filter(isInTime)
}

/**
 * Notes a host's new report, and returns true if the planner was waiting for it. A step stays in flight until
 * the host reports facts that were read after the step's result was stored. If this report was read too
 * early, another is requested.
 */
export const noteFactsReport = (context: Deps, before: HostRow): boolean => {
  const { state, now } = context
  const { id } = before
  const live = state.live.get(id)
  if (live?.factsAskedAt !== undefined && !hasStaleEtcdFacts(context, id))
    state.live.set(id, { ...live, factsAskedAt: undefined })
  const ends = state.orders.where('host', id).flatMap(({ endedAt }) => endedAt ?? [])
  const seenAt = state.hosts.get(id)?.facts?.seenAt ?? 0
  if (ends.some((at) => at >= seenAt && at < now())) requestReport(context, id, {})
  return live?.factsAskedAt !== undefined || ends.some((at) => at >= (before.facts?.seenAt ?? 0))
}
