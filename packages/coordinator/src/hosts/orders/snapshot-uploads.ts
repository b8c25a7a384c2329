import type { BackupAttempts, BackupFailure } from '../../core/backups/backoff.ts'
import { defineFeatureState, deleteKey } from '../../fleet/state/feature-state.ts'
import type { HostId } from '@drover/protocol'

/** Upload attempts for snapshots that aren't backed up yet. */
export const uploadAttemptsOf = defineFeatureState(() => new Map<string, BackupAttempts>())

/** Why the last upload of a snapshot failed, by cluster. */
export const uploadErrorsOf = defineFeatureState(() => new Map<string, string>(), {
  onClusterDeleted: deleteKey,
})

/** Hosts that refuse backup uploads because of their policy file or /etc/drover/VETO. */
export const uploadRefusalsOf = defineFeatureState(() => new Map<HostId, BackupFailure>())
