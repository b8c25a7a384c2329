// Finds the files that can change while their times stay the same.
import { readdirSync, readFileSync, type Stats, statfsSync } from 'node:fs'
import { parseSharedMappings } from '../../core/linux/proc.ts'

/**
 * ext4, XFS, btrfs and F2FS. Others, such as ZFS and tmpfs, may not change a file's times at a write through
 * mmap.
 */
const STAMPING_FILESYSTEMS = [0xef_53, 0x58_46_53_42, 0x91_23_68_3e, 0xf2_f5_20_10]

export const stampsMappedWrites = (path: string): boolean =>
  STAMPING_FILESYSTEMS.includes(statfsSync(path).type)

/** Returns a check for the files of one search. It reads the processes' mappings once, and only if it must. */
export const createMappingCheck = (): ((folder: string, file: Stats) => boolean) => {
  const stamping = new Map<number, boolean>()
  let mapped: ReadonlySet<string> | undefined
  return (folder, { dev, ino }) => {
    if (stamping.getOrInsertComputed(dev, () => stampsMappedWrites(folder))) return false
    mapped ??= readMappedFiles()
    return mapped.has([dev, ino].join())
  }
}

const readMappedFiles = (): ReadonlySet<string> => {
  const mapped = new Set<string>()
  for (const pid of readdirSync('/proc').filter((name) => /^\d+$/.test(name)))
    try {
      for (const { device, inode } of parseSharedMappings(readFileSync(`/proc/${pid}/maps`, 'latin1')))
        mapped.add([device, inode].join())
    } catch {
      // The process has ended.
    }
  return mapped
}
