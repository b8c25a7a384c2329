import type { ClusterSpec } from '@drover/protocol'
import { retainedBackups } from '../../core/backups/choose-backups.ts'
import { withoutKeptSets } from '../../core/volumes/backup-sets.ts'
import { expiredBackupsOf } from '../../core/volumes/expiry.ts'
import { claimRetentionOf } from '../../core/volumes/policy.ts'
import { type BackupKind, isTurnedOff } from '../../core/volumes/spec-changes.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { backupsOfCluster } from '../catalog/cluster-backups.ts'
import { snapshotRetentionOf } from '../snapshots/prune-backups.ts'
import { volumeStatesOf } from '../volumes/volume-state.ts'

type Question = { readonly kind: BackupKind; readonly spec: ClusterSpec; readonly now: number }

const countSnapshots = (state: FleetState, cluster: ClusterRow, { spec, now }: Question): number => {
  const backups = backupsOfCluster(state, cluster)
  return backups.length - retainedBackups(backups, { ...snapshotRetentionOf(spec), now }).size
}

const countVolumeBackups = (state: FleetState, { uid }: ClusterRow, { spec, now }: Question): number => {
  const { backups, claims, incomplete = new Set<string>() } = volumeStatesOf(state).get(uid) ?? {}
  const expired = [...(backups ?? [])].flatMap(([name, history]) => {
    const retention = claimRetentionOf(spec, claims?.get(name), history[0]?.claim)
    return expiredBackupsOf(history, { retention, grace: null, now, incomplete })
  })
  return withoutKeptSets(expired, [...(backups?.values() ?? [])].flat()).length
}

/** Counts the existing backups that a spec doesn't keep, and that go when its grace period ends. */
export const countExpiringBackups = (state: FleetState, cluster: ClusterRow, question: Question): number => {
  if (isTurnedOff(question.kind, question.spec)) return 0
  return (question.kind === 'snapshots' ? countSnapshots : countVolumeBackups)(state, cluster, question)
}

export const BACKUP_NOUNS = { snapshots: 'snapshot backup', volumes: 'volume backup' } as const
