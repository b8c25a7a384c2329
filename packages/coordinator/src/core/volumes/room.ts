// Decides how much a backup may add to a disk, which etcd and the other claims' backups may share.

export type DiskSpace = { readonly freeBytes: number; readonly diskBytes: number }

/** All backups stop below this share of free space, because k3s evicts pods when the disk is nearly full. */
export const RESERVED_SHARE = 0.1
/** Below this share of free space, the status warns, and pruning is more frequent. */
export const LOW_DISK_SHARE = 0.15
/** What one backup may add below `LOW_DISK_SHARE`. That leaves the last space to small claims. */
const SMALL_SHARE = 0.01

export const roomForBackup = ({ freeBytes, diskBytes }: DiskSpace): number =>
  Math.max(
    0,
    freeBytes - LOW_DISK_SHARE * diskBytes,
    Math.min(freeBytes - RESERVED_SHARE * diskBytes, SMALL_SHARE * diskBytes),
  )

type Fit = {
  /** The size of the volume's files, and of those in its backups. */
  readonly bytes: number
  readonly earlierBytes: readonly number[]
  readonly coordinator: DiskSpace
  /** The working copies that other claims rely on. Null for one whose space isn't known, such as a target. */
  readonly copies: readonly (DiskSpace | null)[]
}

export type Shortage = {
  readonly where: 'coordinator' | 'copies'
  readonly needed: number
  readonly room: number
}

/**
 * Returns where a volume's next backup doesn't fit, or null. Only its growth counts, because backups are
 * incremental. A copy has the whole repository or stays behind, so the backup must also fit into one of
 * them.
 */
export const findShortage = ({ bytes, earlierBytes, coordinator, copies }: Fit): Shortage | null => {
  const needed = bytes - Math.max(0, ...earlierBytes)
  const own = roomForBackup(coordinator)
  if (needed > own) return { where: 'coordinator', needed, room: own }
  const room = Math.max(...copies.map((disk) => (disk === null ? Infinity : roomForBackup(disk))))
  return copies.length > 0 && needed > room ? { where: 'copies', needed, room } : null
}
