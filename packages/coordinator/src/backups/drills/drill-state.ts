import type { Snapshot, Time } from '@drover/protocol'
import type { SignedManifest } from '@drover/protocol/backups'
import type { LocalArchive } from '../archives/local-archives.ts'
import type { BackupLocation } from '../../fleet/state/backup-location.ts'
import type { DrillRecord } from '../../store/setting-values.ts'
import { defineFeatureState } from '../../fleet/state/feature-state.ts'

/** One copy of a cluster's backup: on the coordinator's disk, or in another location. */
export type DrillSource = { readonly snapshot: Snapshot } & (
  | { readonly backup: LocalArchive; readonly location: null }
  | { readonly backup: SignedManifest; readonly location: BackupLocation }
)

/** A drill that is waiting or running. It isn't stored: after a restart, the drill is due again. */
export type ActiveDrill = {
  readonly id: string
  readonly cluster: string
  readonly source: DrillSource
  readonly requestedBy: string
  /** Null while it waits for other drills to end. */
  startedAt: Time | null
  order: string | null
}

/** Each map is by cluster UID. Only `records` is stored, and it is changed only after a commit. */
export type DrillState = {
  readonly records: Map<string, DrillRecord>
  readonly active: Map<string, ActiveDrill>
  /**
   * The creation time of the oldest backup seen since the coordinator started. Retention may have deleted
   * that backup by now.
   */
  readonly firstBackupAt: Map<string, Time>
}

export const drillStateOf = defineFeatureState((): DrillState => ({
  records: new Map(),
  active: new Map(),
  firstBackupAt: new Map(),
}))

/** The checked archives that orders may download, by the key of their action. */
export const servedArchivesOf = defineFeatureState(() => new Map<string, LocalArchive>())
