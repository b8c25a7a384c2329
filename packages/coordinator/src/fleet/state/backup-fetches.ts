import type { Snapshot } from '@drover/protocol'
import type { BackupFetchResponse } from '@drover/protocol/backups'
import type { BackupAttempts } from '../../core/backups/backoff.ts'

/** The name of the task that fetches backups from targets and hosts. */
export const FETCH_BACKUPS_TASK = 'fetch-backups'

/** The transfer of a backup from another location to the coordinator's disk. It isn't stored. */
export type BackupFetch = {
  readonly uid: string
  readonly snapshot: Snapshot
  /** A user needs it, so it is safe from pruning until this entry expires. */
  isRequested: boolean
  progress: Omit<BackupFetchResponse, 'cluster' | 'snapshot'>
  /** Successes count too, so that a disk that damages each file causes no stream of downloads. */
  attempts: BackupAttempts
}

export const fetchKeyOf = (uid: string, { name, sha256 }: Snapshot): string => `${uid}/${name} ${sha256}`

export const isFetchOpen = ({ progress: { state } }: BackupFetch): boolean =>
  state === 'queued' || state === 'running'
