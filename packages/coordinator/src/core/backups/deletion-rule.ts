/**
 * What is known about a copy. It is `proved` if it was read back, or its checksum was verified where it is
 * stored, and nothing has cast doubt on it since.
 */
export type CopyStanding = 'proved' | 'unproved' | 'damaged'

/**
 * The one rule for deleting a copy of a snapshot, of the coordinator's archive or of a volume repository.
 * `remaining` has an entry for each location that must still have such a backup afterwards, with the copies
 * there that replace the deleted one. Each location needs one that is proved, so doubt keeps the data.
 */
export const mayDeleteCopy = (remaining: readonly (readonly CopyStanding[])[]): boolean =>
  remaining.length > 0 && remaining.every((copies) => copies.includes('proved'))
