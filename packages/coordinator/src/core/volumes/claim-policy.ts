// How and how often one claim is backed up.
import { type ClusterSpec, HOUR_MS, type StepParams } from '@drover/protocol'
import type { BackupMode, Claim, Omissions } from '@drover/protocol/volumes'
import type { BackupRecord } from './backup-record.ts'
import { type ClaimRule, volumeSettingsOf } from './policy.ts'

const DEFAULT_MAX_PAUSE_SECONDS = 1
/** A new claim's first backup may come before its database has created any file. */
const NEW_CLAIM_MS = HOUR_MS

export type ClaimPolicy = {
  readonly mode: BackupMode
  /** Also set while the mode is `live`, if the host should pause for a database or for changing files. */
  readonly pause: StepParams<'volume.backup'>['pause']
  /** Its backups should be consistent, and nothing but a pause or an idle moment can make them so. */
  readonly isWatched: boolean
  /** Replaces the schedule of all volumes. */
  readonly schedule: string | undefined
  readonly omit: Omissions | undefined
}

const omissionsOf = (folders: readonly string[] = [], caches = false): Omissions | undefined =>
  folders.length === 0 && !caches
    ? undefined
    : { folders: folders.map((folder) => folder.replace(/\/$/, '')), caches }

const hasDatabase = (newest: BackupRecord | undefined): boolean => typeof newest?.database === 'string'

/** The settings for databases don't apply to a claim that is stopped or dumped. */
const countsAsDatabase = ({ mode }: ClaimRule, newest: BackupRecord | undefined): boolean =>
  mode !== 'dump' && mode !== 'stop' && (hasDatabase(newest) || (newest?.elapsedMs ?? 0) < NEW_CLAIM_MS)

/** Without a mode of its own, a claim is paused only if its host finds the need. */
const modeOf = (
  { mode = 'live', maxPauseSeconds = DEFAULT_MAX_PAUSE_SECONDS }: ClaimRule,
  onlyDatabase: boolean,
  newest: BackupRecord | undefined,
): Pick<ClaimPolicy, 'mode' | 'pause'> => ({
  mode: onlyDatabase && !hasDatabase(newest) && newest?.pause === undefined ? 'live' : mode,
  pause: mode === 'pause' ? { limitMs: Math.round(1000 * maxPauseSeconds), onlyDatabase } : undefined,
})

/** A claim's entry goes before the settings for databases. */
export const claimPolicyOf = (
  spec: Pick<ClusterSpec, 'volumeBackups'>,
  { rule, volume }: Pick<Claim, 'volume'> & { readonly rule: ClaimRule },
  newest: BackupRecord | undefined,
): ClaimPolicy => {
  const { databases, excludeCaches } = volumeSettingsOf(spec) ?? {}
  const merged = { ...databases, ...rule }
  const { schedule } = countsAsDatabase(rule, newest) ? merged : rule
  // Pausing the pods of one host doesn't stop a shared volume's other writers.
  const canPause = volume?.mount?.isShared !== true || merged.mode !== 'pause'
  return {
    ...modeOf(canPause ? merged : {}, rule.mode === undefined, newest),
    isWatched: merged.mode === 'pause',
    schedule,
    omit: rule.mode === 'dump' ? undefined : omissionsOf(rule.excludeFolders, excludeCaches),
  }
}

/** The mode that the spec had for a backup. */
export const intendedModeOf = ({ mode, pause }: Pick<BackupRecord, 'mode' | 'pause'>): BackupMode =>
  pause === undefined ? mode : 'pause'
