export const MIB = 1_048_576

/** Returns a message if a folder has less free space than needed (both in bytes), or null if it has enough. */
export const describeSpaceShortage = (
  folder: string,
  { free, need }: { readonly free: number; readonly need: number },
): string | null =>
  free >= need
    ? null
    : `${folder} has ${String(Math.floor(free / MIB))} MB free and needs ${String(Math.ceil(need / MIB))} MB`

const DEFAULT_BUDGET = { shareOfDisk: 0.1, maxBytes: 5_000_000_000 } as const
/** k3s evicts pods when less than 5 % of the disk is free, and a kubelet with its own defaults at 10 %. */
const RESERVED_SHARE_OF_DISK = 0.1
/**
 * k3s evicts pods when less than 5 % of the disk is free. Files that are about to replace other files may
 * fill the disk until only this share is free.
 */
export const MIN_FREE_SHARE_OF_DISK = 0.06

/** All values are in bytes. `used` is the space that the stored backups and the stored release take now. */
export type CopySpace = {
  readonly used: number
  readonly free: number
  readonly disk: number
  readonly budget: number | null
}

const megabytes = (bytes: number): string => `${String(Math.ceil(bytes / 1_000_000))} MB`

/** Returns why the copies can't grow by this many bytes, or null if they can. */
export const describeCopySpaceShortage = (
  { used, free, disk, budget }: CopySpace,
  growth: number,
  reservedShare = RESERVED_SHARE_OF_DISK,
): string | null => {
  const limit = budget ?? Math.min(DEFAULT_BUDGET.maxBytes, disk * DEFAULT_BUDGET.shareOfDisk)
  if (used + growth > limit)
    return `the copies would take ${megabytes(used + growth)}, and their budget is ${megabytes(limit)}`
  const reserved = disk * reservedShare
  return free - growth >= reserved
    ? null
    : `the disk has ${megabytes(free)} free, and ${megabytes(reserved)} must stay free so that no pod is evicted`
}
