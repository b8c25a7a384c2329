// A backup is consistent if its pods were paused or stopped, or if no file was rewritten while it was read,
// and at most one has grown.
import type { BackupRecord } from './backup-record.ts'

/** After this many inconsistent backups in a row, the claim alerts, and is no longer backed up early. */
export const INCONSISTENT_BEFORE_ALERT = 3

type Observed = Pick<BackupRecord, 'mode' | 'pause' | 'rewritten'>

/** If nothing has watched its files, a failed pause is all that is known. */
export const isInconsistent = ({ mode, pause, rewritten }: Observed): boolean =>
  rewritten === undefined ? mode === 'live' && pause !== undefined : rewritten !== null

/** If a backup is inconsistent, returns the newest earlier one of its volume that isn't. */
export const consistentBackupBefore = <B extends BackupRecord>(
  backup: B | undefined,
  history: readonly B[],
): B | undefined =>
  backup !== undefined && isInconsistent(backup)
    ? history
        .slice(history.indexOf(backup) + 1)
        .find((one) => one.volume === backup.volume && !isInconsistent(one))
    : undefined

export type Weakness = { readonly why: string; readonly fix: string }

const OTHER_MODES = 'the mode dump or stop in volumeBackups.claims'

const PAUSE_OBSTACLES = {
  'too-long': {
    why: 'its pause would have been too long',
    fix: `if the application can bear a longer pause, raise maxPauseSeconds in volumeBackups.databases or in the claim's entry. Otherwise give it ${OTHER_MODES}`,
  },
  'no-room': {
    why: "its host's disk has no room for the copy that a pause needs",
    fix: `free some space there, or give the claim ${OTHER_MODES}`,
  },
  'other-writer': {
    why: "something other than the claim's pods wrote to it during the pause",
    fix: 'stop that program, or give the claim the mode dump in volumeBackups.claims',
  },
  failed: {
    why: 'its pause failed',
    fix: `the next backup tries again; if it keeps failing, give the claim ${OTHER_MODES}`,
  },
  'old-agent': { why: "its host's Drover agent is too old to pause it", fix: 'run drover upgrade agents' },
} as const

/** Says why a backup that was to be paused is a live copy, or returns null. */
export const explainLiveCopy = (backup: BackupRecord): Weakness | null => {
  if (backup.pause === undefined || !('obstacle' in backup.pause)) return null
  const { obstacle, neededMs, error } = backup.pause
  const detail = neededMs === undefined ? error : `about ${String(Math.ceil(neededMs / 100) / 10)} s`
  const { why, fix } = PAUSE_OBSTACLES[obstacle]
  return { why: detail === undefined ? why : `${why} (${detail})`, fix }
}

const explainInconsistency = (backup: BackupRecord, isShared: boolean): Weakness => {
  const live = explainLiveCopy(backup)
  if (live !== null) return { ...live, why: `a live copy, because ${live.why}` }
  return {
    why: `${backup.rewritten ?? ''} changed while the backup read it`,
    fix: `in volumeBackups.claims, add that folder to the claim's excludeFolders if it is a cache, or give the claim the mode ${isShared ? 'dump' : 'pause, dump or stop'}`,
  }
}

/** Says why an application may not restore from a backup. A mode in the spec accepts a database elsewhere. */
export const findWeakness = (
  backup: BackupRecord,
  { isShared, hasOwnMode }: Readonly<Record<'isShared' | 'hasOwnMode', boolean>>,
): Weakness | null => {
  if (isInconsistent(backup)) return explainInconsistency(backup, isShared)
  if (backup.outsideDatabase === undefined || hasOwnMode) return null
  const { database, folder } = backup.outsideDatabase
  return {
    why: `its pod keeps a database (${database}) in ${folder}, which is on no claim and ends with the pod`,
    fix: `save that data first, because a new pod starts without it. Then mount a claim at ${folder}`,
  }
}
