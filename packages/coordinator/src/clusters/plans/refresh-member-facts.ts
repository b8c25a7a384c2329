import type { HostId } from '@drover/protocol'
import type { Context } from '../../fleet/context.ts'
import { hasStaleEtcdFacts } from '../../hosts/orders/fast-reporting.ts'
import { waitUntil } from '../../fleet/wait-until.ts'

type Deps = Pick<Context, 'state' | 'hostWaitTimeoutMs' | 'now' | 'hub'>

/** Asks a host to report every second for 10 s, which is long enough for a busy host to report at least once. */
const OBSERVE_PACE = { everyMs: 1000, forMs: 10_000 } as const

/**
 * Requests fresh facts from a cluster's connected members where their age matters, and waits a few seconds at
 * most. Quorum needs recent reports from etcd servers. A host whose k3s isn't up may just have been repaired
 * by hand, as a remedy asked, so only a report from after this request will do.
 */
export const refreshMemberFacts = async (context: Deps, cluster: string): Promise<void> => {
  const resolved = context.state.clusters.get(cluster)?.resolved
  if (resolved === undefined) return
  const { roles, etcd } = resolved
  const requestedAt = context.now()
  const isOutdated = (id: HostId): boolean =>
    (etcd !== undefined && roles[id] === 'server' && hasStaleEtcdFacts(context, id)) ||
    wasDownBefore(context, id, requestedAt)
  const outdated = (Object.keys(roles) as HostId[]).filter(isOutdated)
  const requested = await Promise.all(outdated.map((id) => requestFacts(context, id)))
  const waiting = outdated.filter((_, index) => requested[index] === true)
  await waitUntil(context, () => !waiting.some(isOutdated))
}

const wasDownBefore = ({ state }: Deps, id: HostId, time: number): boolean => {
  const facts = state.hosts.get(id)?.facts ?? null
  const k3s = facts?.value.facts.k3s ?? null
  return facts !== null && k3s !== null && k3s.state !== 'active' && facts.seenAt < time
}

const requestFacts = async (context: Deps, id: HostId): Promise<boolean> => {
  const session = context.hub().session(id)
  if (session?.state !== 'active') return false
  return session.send('observe', OBSERVE_PACE).then(
    () => true,
    () => false,
  )
}
