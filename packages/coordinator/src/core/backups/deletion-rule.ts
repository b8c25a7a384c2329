/**
 * What is known about a copy. It is `proved` if it was read back, or its checksum was verified where it is
 * stored, and nothing has cast doubt on it since.
 */
export type CopyStanding = 'proved' | 'unproved' | 'damaged'

/**
 * Decides whether a copy of a snapshot, of the coordinator's archive or of a volume repository may be
 * deleted. `remaining` has an entry for each location that must still have such a backup afterwards, which
 * lists the copies there that replace the deleted copy. Every location needs a `proved` copy, so nothing is
 * deleted in case of doubt.
 */
export const mayDeleteCopy = (remaining: readonly (readonly CopyStanding[])[]): boolean =>
  remaining.length > 0 && remaining.every((copies) => copies.includes('proved'))
