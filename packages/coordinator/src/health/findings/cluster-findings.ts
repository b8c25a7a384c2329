import type { ClusterResponse, Finding } from '@drover/protocol'
import type { ClusterRow } from '../../store/clusters.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { findAddonProblems } from './addons.ts'
import { checkBackupProtection } from './backup-protection.ts'
import { findBackupProblems } from './backups.ts'
import { findBlockedNetworkPaths, findMissingNodeAddresses } from './network.ts'
import { findBlockedRepairs, findMissingServers } from './servers.ts'
import { findDeadNodes } from './dead-nodes.ts'
import { findExpiringCertificates } from './certificates.ts'
import { findFailedScheduledJobs } from './failed-scheduled-jobs.ts'
import { findK3sEndOfLife } from './k3s-end-of-life.ts'
import { findLowEtcdSpace } from './etcd-space.ts'
import { findFillingDisks } from './disk-space.ts'
import { findFlappingHosts } from './hosts.ts'
import { findLowRunTmpfsSpace } from './run-directory-space.ts'
import { findUnrecoveredPods } from './unrecovered-pods.ts'
import { findBlockedOsUpdates, findPendingReboots } from './os-updates.ts'
import { findOverdueSnapshot } from './snapshots.ts'
import { findLostQuorum } from './lost-quorum.ts'
import { findSkippedHosts } from './upgrades.ts'
import { findOldCaCertificates } from './old-ca-certificates.ts'
import { findReturnedHostsWithVolumes } from './returned-hosts.ts'
import { findStuckCharts } from './stuck-charts.ts'
import { findUnscheduledUpgrade } from './unscheduled-upgrade.ts'
import { findRepeatedErrors } from './repeated-errors.ts'

type HealthInputs = Pick<ClusterResponse, 'schedules' | 'etcd'> & {
  readonly addons: NonNullable<ClusterResponse['addons']>
  readonly now: number
}

/**
 * Reports failed snapshot jobs, or else an overdue snapshot. A failed job is informational until the
 * cluster's next snapshot is overdue, and then becomes a warning.
 */
const findSnapshotProblems = (
  state: FleetState,
  cluster: ClusterRow,
  { schedules, now }: Pick<HealthInputs, 'schedules' | 'now'>,
): Finding[] => {
  const missed = findFailedScheduledJobs(state, cluster, schedules)
  const late = findOverdueSnapshot(state, cluster, now)
  if (missed.length === 0) return late
  return late.length === 0 ? missed : missed.map((finding) => ({ ...finding, level: 'asks' }))
}

/**
 * Runs the health checks of a cluster as of `now` (ms), and returns its current and upcoming problems. When a
 * specific cause is known, such as a failed snapshot job or a blocked repair, the more general problem isn't
 * reported as well.
 */
export const findClusterProblems = (
  state: FleetState,
  cluster: ClusterRow,
  { schedules, etcd, addons, now }: HealthInputs,
): Finding[] => {
  const blocked = findBlockedRepairs(state, cluster)
  return [
    ...findLostQuorum(state, cluster, now),
    ...blocked,
    ...findReturnedHostsWithVolumes(state, cluster, now),
    ...findSkippedHosts(state, cluster),
    ...findUnscheduledUpgrade(state, cluster),
    ...findRepeatedErrors(state, cluster),
    ...findMissingNodeAddresses(state, cluster),
    ...findBlockedNetworkPaths(state, cluster),
    ...findUnrecoveredPods(state, cluster),
    ...findFlappingHosts(state, cluster, now),
    ...findSnapshotProblems(state, cluster, { schedules, now }),
    ...findBackupProblems(state, cluster, now),
    ...checkBackupProtection(state, cluster, now).findings,
    ...(blocked.length === 0 ? findMissingServers(state, cluster, etcd) : []),
    ...findDeadNodes(state, cluster),
    ...findLowEtcdSpace(state, cluster, now),
    ...findStuckCharts(state, cluster),
    ...findAddonProblems(state, cluster, addons),
    ...findFillingDisks(state, cluster, now),
    ...findLowRunTmpfsSpace(state, cluster),
    ...findOldCaCertificates(state, cluster),
    ...findExpiringCertificates(state, cluster, now),
    ...findBlockedOsUpdates(state, cluster, now),
    ...findPendingReboots(state, cluster),
    ...findK3sEndOfLife(cluster, now),
  ]
}
