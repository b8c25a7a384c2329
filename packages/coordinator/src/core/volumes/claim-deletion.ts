// An admin's deletion of a claim's backups stays in the repository, and is copied with it. So it also holds after
// the coordinator's disk is lost, and for a copy that was forgotten.
import type { Time } from '@drover/protocol'
import type { BackupRecord } from './backup-record.ts'
import { compareOrder, newestFirst } from './history.ts'

/** The end of the deleted history, by its order and by the clock. */
export type ClaimDeletion = Pick<BackupRecord, 'epoch' | 'counter'> & {
  readonly claim: string
  readonly at: Time
}

export const claimDeletionOf = (claim: string, history: readonly BackupRecord[]): ClaimDeletion => {
  const [{ epoch = -1, counter = 0 } = {}] = newestFirst(history)
  return { claim, epoch, counter, at: Math.max(...history.map(({ at }) => at)) }
}

/**
 * Returns the last deletion that covers a backup. That includes the earlier backups that had expired, and
 * that a copy may still have. Order and clock must agree, because a recovered coordinator may not know of the
 * deletion.
 */
export const findDeletion = (
  deletions: Iterable<ClaimDeletion>,
  claim: string,
  backup: BackupRecord,
): ClaimDeletion | undefined =>
  [...deletions]
    .filter((one) => one.claim === claim && backup.at <= one.at && compareOrder(backup, one) <= 0)
    .toSorted(compareOrder)
    .at(-1)

/** Returns the order of a new backup that a deletion would cover, because the clock was set back. */
export const orderAfter = ({ epoch = -1, counter = 0 }: ClaimDeletion) => ({ epoch, counter: counter + 1 })
