// Decides what happens to the copies of a cluster's repository, and what they allow the coordinator to delete.
import type { Time } from '@drover/protocol'
import { type BackupAttempts, isRetryDue } from '../backups/backoff.ts'
import { type CopyStanding, mayDeleteCopy } from '../backups/deletion-rule.ts'
import { fetchActionOf, type FetchedCopy } from './fetch.ts'

/** What the coordinator has learned about its own repository since the coordinator started. */
export type RepositoryState = {
  /** Counts the changes that the copies need. */
  readonly revision: number
  /** Counts the changes that need a new check. */
  readonly additions: number
  /** The last check of the repository's structure, and the additions that it covers. */
  readonly checked: { readonly additions: number; readonly at: Time } | null
  /** The revision at which damage was last found. */
  readonly damageRevision: number
  readonly needsRepair: boolean
  /** The snapshots that still lacked data after the last repair. */
  readonly incomplete: ReadonlySet<string>
  /** Set during a prune or a repair, which nothing else may disturb. */
  readonly isPruning: boolean
  /** Set from the loss of the repository until it is back from the copies. No other work is done meanwhile. */
  readonly isFetching: boolean
}

/** A host's or a target's copy. */
export type CopyState = Pick<FetchedCopy, 'contents'> & {
  /** False for a host that only keeps its copy until the chosen locations have everything. */
  readonly isChosen: boolean
  readonly isReachable: boolean
  /** The host's queue must stay free for the backup of a stopped workload. */
  readonly isReserved: boolean
  /** The revision at which this copy last sent back every file that the coordinator lacked. */
  readonly returned: number | null
  /** The revision that this copy was last synchronised to, and when. */
  readonly synced: { readonly revision: number; readonly at: Time } | null
  readonly failure: BackupAttempts | undefined
  readonly isSyncing: boolean
  /** Includes every file that it may have. Null while that isn't known. */
  readonly files: ReadonlySet<string> | null
}

/**
 * In each action, the copy first sends back the files that the coordinator lacks. `leave` does nothing else,
 * and `records` sends only the records.
 */
export type CopyAction = 'records' | 'update' | 'leave' | 'remove'

export type CopiesInput<C extends CopyState = CopyState> = {
  readonly now: Time
  readonly repository: RepositoryState
  /** Null until the coordinator has chosen the hosts that store copies. */
  readonly copies: readonly C[] | null
  /** False while a run changes the cluster, or a restore of the database isn't confirmed. */
  readonly mayDelete: boolean
}

export const RESYNC_MS = 3_600_000
/** A disk can lose files at any time, so an older check proves nothing. */
const MAX_CHECK_AGE_MS = 900_000

export const isChecked = ({ checked, additions, needsRepair }: RepositoryState): boolean =>
  checked?.additions === additions && !needsRepair

/** The coordinator's own backups count as `proved` only if a recent check covers all additions. */
export const ownStandingOf = ({ repository, now }: CopiesInput): CopyStanding => {
  const isFresh = Math.abs(now - (repository.checked?.at ?? -Infinity)) < MAX_CHECK_AGE_MS
  return isChecked(repository) && isFresh ? 'proved' : 'unproved'
}

export const isCopyCurrent = (
  { revision }: Pick<RepositoryState, 'revision'>,
  { synced }: Pick<CopyState, 'synced'>,
): boolean => synced?.revision === revision

/** False while a copy may have files that the coordinator has lost. */
export const hasReturnedAll = (
  { damageRevision }: Pick<RepositoryState, 'damageRevision'>,
  { returned }: Pick<CopyState, 'returned'>,
): boolean => returned !== null && returned >= damageRevision

/**
 * Whether the chosen copies can replace a copy that is no longer chosen. An up-to-date copy counts as
 * `proved`, because it verifies each file's checksum when it stores the file.
 */
const isReplaced = ({ repository, copies, mayDelete }: CopiesInput): boolean => {
  const chosen = (copies ?? []).filter(({ isChosen }) => isChosen)
  const standings = chosen.map((copy): CopyStanding =>
    isCopyCurrent(repository, copy) ? 'proved' : 'unproved',
  )
  return mayDelete && repository.incomplete.size === 0 && mayDeleteCopy(standings.map((one) => [one]))
}

const isAvailable = (copy: CopyState): boolean => copy.isReachable && !copy.isReserved && !copy.isSyncing

const canSync = ({ repository, now }: CopiesInput, copy: CopyState): boolean =>
  isAvailable(copy) && !repository.isPruning && isRetryDue('host', copy.failure, now)

/** True if a copy that is no longer chosen waits only for a check of the repository. */
export const isRemovalDue = (input: CopiesInput, copy: CopyState): boolean =>
  !copy.isChosen && canSync(input, copy) && hasReturnedAll(input.repository, copy) && isReplaced(input)

export const isUpdateDue = (
  { repository, now }: Pick<CopiesInput, 'repository' | 'now'>,
  copy: Pick<CopyState, 'synced'>,
): boolean =>
  !repository.isPruning &&
  (!isCopyCurrent(repository, copy) || Math.abs(now - (copy.synced?.at ?? 0)) >= RESYNC_MS)

export const copyActionOf = (input: CopiesInput, copy: CopyState): CopyAction | null => {
  if (input.repository.isFetching) return isAvailable(copy) ? fetchActionOf(copy, input.now) : null
  if (!canSync(input, copy)) return null
  if (copy.isChosen) return isUpdateDue(input, copy) ? 'update' : null
  if (!hasReturnedAll(input.repository, copy)) return 'leave'
  return isRemovalDue(input, copy) && mayDeleteCopy([[ownStandingOf(input)]]) ? 'remove' : null
}

/**
 * Returns the deleted files that must still be remembered, because a copy may have them and would return them
 * as lost. Just after a start, a recovery or a restore, some copies may not be known yet.
 */
export const deletedFilesToKeep = (
  { copies, repository, mayDelete }: CopiesInput,
  deleted: ReadonlySet<string>,
): ReadonlySet<string> => {
  if (copies === null || repository.checked === null || !mayDelete) return deleted
  if (copies.some(({ files }) => files === null)) return deleted
  return new Set(deleted.values().filter((file) => copies.some(({ files }) => files?.has(file) === true)))
}

/**
 * Returns the backups that a copy will have once the update that begins now has ended. Until damage is
 * repaired, it isn't known which backups are complete, so the copy gains none.
 */
export const heldAfterUpdate = <B extends { readonly snapshot: string }>(
  { needsRepair, incomplete }: RepositoryState,
  backups: readonly B[],
  held: ReadonlySet<B>,
): ReadonlySet<B> =>
  new Set(backups.filter((backup) => held.has(backup) || (!needsRepair && !incomplete.has(backup.snapshot))))
