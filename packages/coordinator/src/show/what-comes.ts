import type { Cluster, Finding } from '@drover/protocol'
import type { ClusterRow } from '../store/clusters.ts'
import type { World } from '../world/world.ts'
import { findLateAddons } from './addons.ts'
import { findBackupProblems } from './backup-findings.ts'
import { findBlockedPaths } from './blocked-paths.ts'
import { findBlockedRepairs } from './blocked-repairs.ts'
import { findDeadNodes } from './dead-nodes.ts'
import { findEndingCertificates } from './ending-certificates.ts'
import { findMissedFirings } from './firings.ts'
import { findEndingLine } from './ending-line.ts'
import { findFillingEtcd } from './filling-etcd.ts'
import { findFillingDisks } from './filling-disks.ts'
import { findFlappingHosts } from './flapping-hosts.ts'
import { findFullRunFolders } from './full-run-folders.ts'
import { findLatePods } from './late-pods.ts'
import { findLateSnapshot } from './late-snapshot.ts'
import { findLostAddresses } from './lost-addresses.ts'
import { findLostQuorum } from './lost-quorum.ts'
import { findMissedTurns } from './missed-turns.ts'
import { findMissingServers } from './missing-servers.ts'
import { findOldIssuers } from './old-issuers.ts'
import { findSparedHosts } from './spared-hosts.ts'
import { findStuckCharts } from './stuck-charts.ts'

type Shown = Pick<Cluster, 'schedules' | 'etcd'> & { readonly now: number }

/** A failed snapshot job is only a note until the cluster's newest snapshot is overdue. */
const findSnapshotProblems = (
  world: World,
  cluster: ClusterRow,
  { schedules, now }: Omit<Shown, 'etcd'>,
): Finding[] => {
  const missed = findMissedFirings(world, cluster, schedules)
  const late = findLateSnapshot(world, cluster, now)
  if (missed.length === 0) return late
  return late.length === 0 ? missed : missed.map((finding) => ({ ...finding, level: 'asks' }))
}

/**
 * Runs the health checks of a cluster as of `now` (ms), and returns its current and upcoming problems.
 * Nothing is reported twice: a failed snapshot or blocked repair, with its reason, replaces the more general
 * finding.
 */
export const findWhatComes = (
  world: World,
  cluster: ClusterRow,
  { schedules, etcd, now }: Shown,
): Finding[] => {
  const blocked = findBlockedRepairs(world, cluster)
  return [
    ...findLostQuorum(world, cluster, now),
    ...blocked,
    ...findSparedHosts(world, cluster, now),
    ...findMissedTurns(world, cluster),
    ...findLostAddresses(world, cluster),
    ...findBlockedPaths(world, cluster),
    ...findLatePods(world, cluster),
    ...findFlappingHosts(world, cluster, now),
    ...findSnapshotProblems(world, cluster, { schedules, now }),
    ...findBackupProblems(world, cluster, now),
    ...(blocked.length === 0 ? findMissingServers(world, cluster, etcd) : []),
    ...findDeadNodes(world, cluster),
    ...findFillingEtcd(world, cluster, now),
    ...findStuckCharts(world, cluster),
    ...findLateAddons(world, cluster),
    ...findFillingDisks(world, cluster, now),
    ...findFullRunFolders(world, cluster),
    ...findOldIssuers(world, cluster),
    ...findEndingCertificates(world, cluster, now),
    ...findEndingLine(cluster, now),
  ]
}
