import type { HostId } from '@drover/protocol'
import type { Context, PlanningDeps } from '../../fleet/context.ts'
import { hasStaleEtcdFacts } from '../../hosts/orders/fast-reporting.ts'
import { waitUntil } from '../../fleet/wait-until.ts'
import { memberIdsIn } from '../../fleet/state/fleet-state.ts'
import { requestFacts } from '../../hosts/orders/request-inventory.ts'

type Deps = PlanningDeps & Pick<Context, 'hostWaitTimeoutMs' | 'hub'>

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
  const waiting = await requestFacts(context, memberIdsIn(roles).filter(isOutdated))
  await waitUntil(context, () => !waiting.some(isOutdated))
}

const wasDownBefore = ({ state }: Deps, id: HostId, time: number): boolean => {
  const facts = state.hosts.get(id)?.facts ?? null
  const k3s = facts?.value.facts.k3s ?? null
  return facts !== null && k3s !== null && k3s.state !== 'active' && facts.seenAt < time
}
