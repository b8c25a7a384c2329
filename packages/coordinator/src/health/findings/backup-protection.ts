import { type Finding, formatMessage, type Time } from '@drover/protocol'
import { notice, warning } from './levels.ts'
import { seriesOfCluster } from '../../backups/host-copies/update-placement.ts'
import { timeDelays, backupDelaysOf } from './backup-delays.ts'
import { recentBackupIndex, type TargetLocation } from '../../backups/catalog/backup-index.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { FOREIGN_HOST } from '../foreign-hosts.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { findMissingCopies, type MissingCopies, type SingleLocation } from './missing-copies.ts'
import { findDrillProblems } from './restore-drills.ts'

// Cluster-scoped API tokens can read these findings, so the findings name no host outside the cluster and
// quote no target's error.

const singleLocationFinding = (row: ClusterRow, single: SingleLocation): Finding => {
  const cluster = row.name
  if (single.kind === 'no-other-host') return notice('finding.backup-no-other-host', { cluster })
  const on = single.host !== undefined && Object.hasOwn(row.resolved.roles, single.host) ? [single.host] : []
  const [member] = on
  const reason =
    member === undefined
      ? `${FOREIGN_HOST} should store it and doesn't. To see why: drover backup hosts`
      : formatMessage(single.reason)
  return warning('finding.backup-one-location', { cluster, reason }, on)
}

const targetFinding = (cluster: string, { name: target, error }: TargetLocation): Finding => {
  const reason = error === null ? "its upload hasn't finished" : 'the target fails'
  return warning('finding.backup-target-behind', { cluster, target, reason })
}

type Protection = Pick<MissingCopies, 'behind'> & { readonly findings: readonly Finding[] }

/** Checks that a cluster's newest backup is in its other locations, and that its backups restore. */
export const checkBackupProtection = (state: FleetState, cluster: ClusterRow, now: Time): Protection => {
  const index = recentBackupIndex(state, now)
  const series = seriesOfCluster(cluster)
  return timeDelays(backupDelaysOf(state), { series, now }, (delayOf) => {
    const { single, behind } = findMissingCopies(state, { index, series, cluster: cluster.name, delayOf })
    const backups = index.backupsOf(series).flatMap(({ copies }) => copies[0]?.signed ?? [])
    const findings = [
      ...(single === null ? [] : [singleLocationFinding(cluster, single)]),
      ...behind.map((target) => targetFinding(cluster.name, target)),
      ...findDrillProblems(state, cluster, { backups, delayOf, now }),
    ]
    return { behind, findings }
  })
}
