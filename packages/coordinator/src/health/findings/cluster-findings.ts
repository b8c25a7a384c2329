import { quorumOfCluster } from '../../fleet/state/quorum.ts'
import type { ClusterResponse, Finding } from '@drover/protocol'
import type { ClusterRow } from '../../store/clusters.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { findRemovedMembers } from '../../clusters/reconciler/removed-members.ts'
import { findAddonProblems, findStuckCharts } from './addons.ts'
import { findLeakedTokens } from './adopted-tokens.ts'
import { checkBackupProtection } from './backup-protection.ts'
import { findBackupProblems, findExpiringBackups } from './backups.ts'
import {
  findBlockedNetworkPaths,
  findDeadNodes,
  findFlappingHosts,
  findRepeatedErrors,
  findReturnedHostsWithVolumes,
  findExcessiveReserves,
  findDeclaredOffHosts,
} from './hosts.ts'
import { findExposedHosts, findPendingDefaults } from './defaults.ts'
import { findMissingNodeAddresses } from './node-addresses.ts'
import {
  findBlockedRepairs,
  findLostQuorum,
  findMissingServers,
  findMovedCluster,
  findStrayMembers,
} from './servers.ts'
import { findExpiringCertificates, findOldCaCertificates } from './certificates.ts'
import { findSnapshotProblems } from './snapshots.ts'
import {
  findRepeatedDownload,
  findUpgradePreparation,
  findK3sEndOfLife,
  findSkippedHosts,
  findUnrecoveredPods,
  findUnscheduledUpgrade,
} from './upgrades.ts'
import { findAutoPatchNews } from '../status/auto-patch.ts'
import { findLowEtcdSpace } from './etcd-space.ts'
import { findFillingDisks, findLowRunTmpfsSpace } from './disk-space.ts'
import { findVolumeProblems } from './volumes.ts'
import { findFailoverGaps } from './workload-failover.ts'
import { mayGoAhead } from '../../fleet/state/activity.ts'
import { findUnknownRevision } from './unknown-revision.ts'
import { findReplacedHosts } from './replaced-hosts.ts'
import { findHostsLeftOn, findLonghornShutdownOrder } from './shutdown.ts'
import {
  findCancelledRepair,
  findCancelledRestore,
  findRunsBeneath,
  findUnfinishedUpkeep,
} from './unfinished-runs.ts'
import { findOldAgents } from '../../core/planner/agent-support.ts'
import { memberHostsOf } from '../../fleet/state/queries.ts'
import { applicationFindingsOf } from '../../core/health/application-problems.ts'
import { reportedProblemsOf } from '../../fleet/state/application-problems.ts'
import { outageReadingsOf } from '../host-loss/outage-readings.ts'
import { findBlockedOsUpdates, findFailedOsUpdates, findPendingReboots } from './os-updates.ts'

export type InspectedStatus = Pick<ClusterResponse, 'schedules' | 'etcd'> & {
  readonly addons: NonNullable<ClusterResponse['addons']>
}
type HealthInputs = InspectedStatus & { readonly now: number }

const findLateBackups = (state: FleetState, cluster: ClusterRow, inputs: HealthInputs): readonly Finding[] =>
  mayGoAhead(state, cluster.name, 'backup-findings')
    ? [
        ...findSnapshotProblems(state, cluster, inputs),
        ...findBackupProblems(state, cluster, inputs.now),
        ...checkBackupProtection(state, cluster, inputs.now).findings,
        ...findVolumeProblems(state, cluster, inputs.now),
      ]
    : []

/**
 * Runs the health checks of a cluster as of `now` (ms), and returns its current and upcoming problems. When a
 * specific cause is known, such as a failed snapshot job or a blocked repair, the more general problem isn't
 * reported as well.
 */
export const findClusterProblems = (
  state: FleetState,
  cluster: ClusterRow,
  inputs: HealthInputs,
): Finding[] => {
  const { etcd, addons, now } = inputs
  const outage = outageReadingsOf(state).get(cluster.name)?.outage
  const quorum = quorumOfCluster(state, cluster, now)
  // Without a quorum, that is why nothing runs automatically.
  const isDown = quorum.state !== 'held' && quorum.voters.length > 0
  const blocked = isDown ? [] : findBlockedRepairs(state, cluster)
  const lost = findMissingNodeAddresses(state, cluster, now)
  const isRefused = lost.some(({ said }) => said.code === 'finding.move-refused')
  const moved = isRefused ? [] : findMovedCluster(state, cluster, quorum)
  return [
    ...findOldAgents('asks', memberHostsOf(state, cluster.resolved.roles)),
    ...findHostsLeftOn(state, cluster),
    ...findRemovedMembers(state, cluster),
    ...findUnknownRevision(state, cluster),
    ...(moved.length > 0 ? moved : findLostQuorum(state, cluster, quorum)),
    ...blocked,
    ...findReturnedHostsWithVolumes(state, cluster, now),
    ...findReplacedHosts(state, cluster),
    ...findSkippedHosts(state, cluster),
    ...findRunsBeneath(state, cluster),
    ...findUnfinishedUpkeep(state, cluster),
    ...(isDown ? [] : [...findCancelledRepair(state, cluster), ...findCancelledRestore(state, cluster)]),
    ...findUnscheduledUpgrade(state, cluster),
    ...findRepeatedErrors(state, cluster),
    ...(moved.length > 0 ? [] : lost),
    ...findBlockedNetworkPaths(state, cluster),
    ...findUnrecoveredPods(state, cluster, now),
    ...findFlappingHosts(state, cluster, now),
    ...findLateBackups(state, cluster, inputs),
    ...findExpiringBackups(state, cluster, now),
    ...(blocked.length === 0 ? findMissingServers(state, cluster, { quorum, etcd }) : []),
    ...findStrayMembers(state, cluster, { quorum, etcd }),
    ...findDeclaredOffHosts(state, cluster),
    ...findDeadNodes(state, cluster),
    ...findLowEtcdSpace(state, cluster, now),
    ...findStuckCharts(state, cluster),
    ...findAddonProblems(state, cluster, addons),
    ...applicationFindingsOf(cluster, reportedProblemsOf(state, cluster), { addons, outage }),
    ...findFillingDisks(state, cluster, now),
    ...findLowRunTmpfsSpace(state, cluster),
    ...findLeakedTokens(state, cluster),
    ...findOldCaCertificates(state, cluster),
    ...findExpiringCertificates(state, cluster, { now, isDown }),
    ...(isDown ? [] : [...findBlockedOsUpdates(state, cluster, now), ...findFailedOsUpdates(state, cluster)]),
    ...findAutoPatchNews(state, cluster, now),
    ...findUpgradePreparation(state, cluster),
    ...findRepeatedDownload(state, cluster),
    ...findPendingReboots(state, cluster),
    ...findK3sEndOfLife(cluster, now),
    ...findExposedHosts(state, cluster),
    ...findPendingDefaults(cluster),
    ...findLonghornShutdownOrder(state, cluster),
    ...findExcessiveReserves(state, cluster),
    ...findFailoverGaps(state, cluster),
  ]
}
