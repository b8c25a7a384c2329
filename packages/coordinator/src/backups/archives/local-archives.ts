import type { Snapshot, Time } from '@drover/protocol'
import {
  type BackupFetchResponse,
  backupTimeOf,
  type SignedManifest,
  TARGET_KINDS,
} from '@drover/protocol/backups'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import type { BackupAttempts } from '../../core/backups/backoff.ts'
import type { BackupLocation } from '../../fleet/state/backup-location.ts'
import { defineFeatureState } from '../../fleet/state/feature-state.ts'

/** A backup on the coordinator's disk. `path` is that of the encrypted archive. */
export type LocalArchive = SignedManifest & { readonly path: string }

/** The intact backups of the coordinator's own state that are on its disk, by id. */
export const coordinatorArchivesOf = defineFeatureState(() => new Map<string, LocalArchive>())

/** When the coordinator last found that nothing important had changed since its backup of `backupAt`. */
export const unchangedBackupOf = defineFeatureState(() => ({ backupAt: Infinity, checkedAt: 0 }))

/** Returns until when the coordinator's own backup of this time is known to have had everything important. */
export const currentUntilOf = (state: FleetState, at: Time): Time => {
  const { backupAt, checkedAt } = unchangedBackupOf(state)
  return at >= backupAt ? Math.max(at, checkedAt) : at
}

/** The last day's transfers from other locations to this disk, by `fetchKeyOf`. */
export const backupFetchesOf = defineFeatureState(() => new Map<string, BackupFetch>())

/** Returns the intact backups on the coordinator's disk, of all clusters and of itself, newest first. */
export const localArchives = (state: FleetState): readonly LocalArchive[] =>
  [
    ...[...state.backups.values()].flatMap(({ archive, damage }) =>
      damage === undefined ? (archive ?? []) : [],
    ),
    ...coordinatorArchivesOf(state).values(),
  ].toSorted((a, b) => backupTimeOf(b.manifest) - backupTimeOf(a.manifest))

/** Returns the locations that hold a copy of a backup, furthest first: targets, then hosts. */
export const locationsOfBackup = (
  { backupLocations }: Pick<FleetState, 'backupLocations'>,
  id: string,
): readonly BackupLocation[] =>
  ([...TARGET_KINDS, 'host'] as const).flatMap((kind) =>
    [...backupLocations.values()].filter((location) => location.kind === kind && location.copies.has(id)),
  )

/** The name of the task that fetches backups from targets and hosts. */
export const FETCH_BACKUPS_TASK = 'fetch-backups'

/** The transfer of a backup from another location to the coordinator's disk. It isn't stored. */
export type BackupFetch = {
  readonly uid: string
  readonly snapshot: Snapshot
  /** True if a user needs the backup, which protects it from pruning until this entry expires. */
  isRequested: boolean
  progress: Omit<BackupFetchResponse, 'cluster' | 'snapshot'>
  /** Successful attempts count too, so that a disk that corrupts every file doesn't cause constant downloads. */
  attempts: BackupAttempts
}

export const fetchKeyOf = (uid: string, { name, sha256 }: Snapshot): string => `${uid}/${name} ${sha256}`

export const isFetchOpen = ({ progress: { state } }: BackupFetch): boolean =>
  state === 'queued' || state === 'running'
