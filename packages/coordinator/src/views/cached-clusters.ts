import { type ClusterResponse, type HostId, STALE_AFTER_MS } from '@drover/protocol'
import { checkBackupProtection } from '../health/backup-protection.ts'
import type { ClusterRow } from '../store/clusters.ts'
import { POLICY_TASKS, policyFailure } from '../state/tasks.ts'
import { backupsOfCluster } from '../state/backups.ts'
import { validCacheEntry } from '../state/cache-entry.ts'
import type { FleetState } from '../state/fleet-state.ts'
import { clusterView } from './cluster.ts'

type ViewOptions = Parameters<typeof clusterView>[2]

/**
 * Lists every input of a cluster's view. They are never mutated in place, so they can be compared by
 * identity.
 */
const sourcesOf = (
  state: FleetState,
  cluster: ClusterRow,
  { pending, now }: ViewOptions,
): readonly unknown[] => [
  cluster,
  pending,
  state.plans.get(cluster.name),
  state.waiting.get(cluster.name),
  state.runs.get(cluster.name),
  state.networkChecks.get(cluster.name),
  state.backupErrors.get(cluster.name),
  ...backupsOfCluster(state, cluster),
  state.drills.records.get(cluster.uid),
  // These depend on the whole fleet's copies and on time, so the result itself is compared.
  JSON.stringify(checkBackupProtection(state, cluster, now).findings),
  ...POLICY_TASKS.map((task) => policyFailure(state, task, cluster.name)),
  ...Object.keys(cluster.settled.lost ?? {}).flatMap((id) => [
    state.hosts.get(id as HostId),
    state.live.get(id as HostId),
  ]),
  ...Object.keys(cluster.settled.roles).flatMap((key) => {
    const id = key as HostId
    return [
      state.hosts.get(id),
      state.live.get(id),
      state.scheduledJobs.get(id),
      state.backupRefusals.get(id),
      state.disconnectTimes.get(id),
      state.freeSpace.get(id),
    ]
  }),
]

/**
 * Returns when (ms) the view changes even with the same inputs, because a report goes stale or a schedule
 * comes due.
 */
const cacheExpiryOf = (
  state: FleetState,
  { settled: resolved }: ClusterRow,
  { schedules, now }: { readonly schedules: ClusterResponse['schedules']; readonly now: number },
): number =>
  Math.min(
    ...[
      ...Object.keys(resolved.roles).map(
        (id) => (state.hosts.get(id as HostId)?.facts?.seenAt ?? 0) + STALE_AFTER_MS.host + 1,
      ),
      ...schedules.map(({ nextAt }) => nextAt ?? Infinity),
    ].filter((at) => at > now),
  )

/**
 * A cached {@link clusterView}. It returns the same object while the cluster is unchanged, so polling a list
 * of hundreds is cheap.
 */
export const cachedClusterView = (
  state: FleetState,
  cluster: ClusterRow,
  options: ViewOptions,
): ClusterResponse => {
  const { now } = options
  const { view: known } = state.cache
  const sources = sourcesOf(state, cluster, options)
  const cached = validCacheEntry(known.get(cluster.name), sources, now)
  if (cached !== null) return cached.made
  const view = clusterView(state, cluster, options)
  const to = cacheExpiryOf(state, cluster, { schedules: view.schedules, now })
  known.set(cluster.name, { sources, from: now, to, made: view })
  return view
}
