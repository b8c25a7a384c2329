import { statfs } from 'node:fs/promises'

/** Disk space that is always left free for the database when other files are stored. */
export const RESERVED_DISK_BYTES = 268_435_456
export const MIB = 1_048_576

/** Returns the bytes available to non-root users on the file system that contains the path. */
export const freeDiskBytes = async (path: string): Promise<number> => {
  const { bavail, bsize } = await statfs(path)
  return bavail * bsize
}

/** Returns the error text if `free` is less than `needed`, otherwise null. */
export const describeSpaceShortage = (free: number, needed: number, what: string): string | null =>
  free >= needed
    ? null
    : `the coordinator has ${String(Math.floor(free / MIB))} MB free for ${what} and needs ${String(Math.ceil(needed / MIB))} MB`
