import { type ClusterResponse, type HostId, type ResolvedConfig, STALE_AFTER_MS } from '@drover/protocol'
import { apiUrl } from '../../core/api-url.ts'
import { memoizeByIdentity } from '../../system/memoize.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { confirmedNodeLookup, newestServerReportAt } from '../../fleet/state/confirmed-node.ts'
import { type ObservedCluster, observedClusterOf, plannerFactsOf } from '../../fleet/state/planner-view.ts'
import { type FleetState, isHostOnline } from '../../fleet/state/fleet-state.ts'
import { addonsView } from './addons.ts'
import { etcdView } from './etcd.ts'
import { findRefusedBackupUploads } from '../findings/backups.ts'
import { schedulesView } from './schedules.ts'
import { clusterMembersView } from './members.ts'
import { findingView, waitView } from '../../clusters/plans/waits-and-findings.ts'
import { findClusterProblems } from '../findings/cluster-findings.ts'
import { hasFreshReport } from '../../core/planner/cluster-state/freshness.ts'

/**
 * Returns the virtual IP and the online hosts that recently reported holding it, as of `now` (ms). Empty if
 * the spec has no virtual IP.
 */
export const vipView = (
  state: FleetState,
  { spec, resolved }: ClusterRow,
  now: number,
): Pick<ClusterResponse, 'vip'> => {
  if (spec.vip === undefined) return {}
  const hosts = (Object.keys(resolved.roles) as HostId[]).flatMap((id) => {
    const host = state.hosts.get(id)
    if (host === undefined || !isHostOnline(state, host)) return []
    const { own, seenAt } = plannerFactsOf(host)
    return own.vip.holds && hasFreshReport({ seenAt }, now) ? [host.name] : []
  })
  return { vip: { address: spec.vip.address, hosts } }
}

const reasonsView = memoizeByIdentity((why: ResolvedConfig['why']): ClusterResponse['why'] =>
  why.map((message) => ({ code: message.code, args: { ...message.args } })),
)

const apiStateOf = (api: ObservedCluster['api'], now: number): ClusterResponse['api'] =>
  api !== undefined && now - api.seenAt <= STALE_AFTER_MS.host ? api.value : 'unknown'

/** Builds a cluster's API response as of `now` (ms). `pending` is the ID of a plan that awaits approval. */
export const clusterView = (
  state: FleetState,
  cluster: ClusterRow,
  options: { readonly now: number; readonly pending: string | null },
): ClusterResponse => {
  const { now, pending } = options
  const observation = observedClusterOf(state, cluster)
  const round = state.plans.get(cluster.name)
  const since = state.waiting.get(cluster.name)
  const api = newestServerReportAt(state, cluster) === null ? undefined : observation.api
  const schedules = schedulesView(state, cluster, now)
  const etcd = etcdView(state, cluster, now)
  const addons = addonsView(state, cluster)
  return {
    name: cluster.name as ClusterResponse['name'],
    spec: cluster.spec,
    revision: cluster.revision,
    incarnation: cluster.resolved.incarnation,
    apiEndpoint: apiUrl(cluster.resolved.apiEndpoint),
    api: apiStateOf(api, now),
    ...vipView(state, cluster, now),
    members: clusterMembersView({
      state,
      cluster,
      nodeOf: confirmedNodeLookup(state, cluster, observation),
      now,
    }),
    etcd,
    schedules,
    ...(cluster.spec.addons === undefined ? {} : { addons }),
    why: reasonsView(cluster.resolved.why),
    run: (state.runs.get(cluster.name)?.id ?? null) as ClusterResponse['run'],
    pending: pending as ClusterResponse['pending'],
    waits: (round?.waits ?? []).map((wait) => waitView(state, wait, since?.get(wait.key) ?? null)),
    findings: [
      ...(round?.findings ?? []),
      ...findClusterProblems(state, cluster, { schedules, etcd, addons, now }),
      ...findRefusedBackupUploads(state, cluster),
    ].map((finding) => findingView(state, finding)),
    createdAt: cluster.createdAt,
  }
}
