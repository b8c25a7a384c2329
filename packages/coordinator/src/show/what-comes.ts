import type { ClusterResponse, Finding } from '@drover/protocol'
import type { ClusterRow } from '../store/clusters.ts'
import type { FleetState } from '../world/world.ts'
import { findAddonProblems } from './addons.ts'
import { findBackupProblems } from './backup-findings.ts'
import { findBlockedPaths } from './blocked-paths.ts'
import { findBlockedRepairs } from './blocked-repairs.ts'
import { findDeadNodes } from './dead-nodes.ts'
import { findExpiringCertificates } from './ending-certificates.ts'
import { findFailedScheduledJobs } from './firings.ts'
import { findK3sEndOfLife } from './ending-line.ts'
import { findFillingEtcd } from './filling-etcd.ts'
import { findFillingDisks } from './filling-disks.ts'
import { findFlappingHosts } from './flapping-hosts.ts'
import { findFullRunDirectories } from './full-run-folders.ts'
import { findUnrecoveredPods } from './late-pods.ts'
import { findOverdueSnapshot } from './late-snapshot.ts'
import { findMissingNodeAddresses } from './lost-addresses.ts'
import { findLostQuorum } from './lost-quorum.ts'
import { findSkippedHosts } from './missed-turns.ts'
import { findMissingServers } from './missing-servers.ts'
import { findOldCaCertificates } from './old-issuers.ts'
import { findReturnedHostsWithVolumes } from './spared-hosts.ts'
import { findStuckCharts } from './stuck-charts.ts'

type HealthInputs = Pick<ClusterResponse, 'schedules' | 'etcd'> & { readonly now: number }

/** A failed snapshot job is only a note until the cluster's newest snapshot is overdue. */
const findSnapshotProblems = (
  state: FleetState,
  cluster: ClusterRow,
  { schedules, now }: Omit<HealthInputs, 'etcd'>,
): Finding[] => {
  const missed = findFailedScheduledJobs(state, cluster, schedules)
  const late = findOverdueSnapshot(state, cluster, now)
  if (missed.length === 0) return late
  return late.length === 0 ? missed : missed.map((finding) => ({ ...finding, level: 'asks' }))
}

/**
 * Runs the health checks of a cluster as of `now` (ms), and returns its current and upcoming problems.
 * Nothing is reported twice: a failed snapshot or blocked repair, with its reason, replaces the more general
 * finding.
 */
export const findClusterProblems = (
  state: FleetState,
  cluster: ClusterRow,
  { schedules, etcd, now }: HealthInputs,
): Finding[] => {
  const blocked = findBlockedRepairs(state, cluster)
  return [
    ...findLostQuorum(state, cluster, now),
    ...blocked,
    ...findReturnedHostsWithVolumes(state, cluster, now),
    ...findSkippedHosts(state, cluster),
    ...findMissingNodeAddresses(state, cluster),
    ...findBlockedPaths(state, cluster),
    ...findUnrecoveredPods(state, cluster),
    ...findFlappingHosts(state, cluster, now),
    ...findSnapshotProblems(state, cluster, { schedules, now }),
    ...findBackupProblems(state, cluster, now),
    ...(blocked.length === 0 ? findMissingServers(state, cluster, etcd) : []),
    ...findDeadNodes(state, cluster),
    ...findFillingEtcd(state, cluster, now),
    ...findStuckCharts(state, cluster),
    ...findAddonProblems(state, cluster),
    ...findFillingDisks(state, cluster, now),
    ...findFullRunDirectories(state, cluster),
    ...findOldCaCertificates(state, cluster),
    ...findExpiringCertificates(state, cluster, now),
    ...findK3sEndOfLife(cluster, now),
  ]
}
