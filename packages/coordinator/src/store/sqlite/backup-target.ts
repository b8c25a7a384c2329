import { closeSync, lstatSync, openSync, readlinkSync, readSync, realpathSync, statSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { DroverError } from '@drover/protocol'
import { lockFileOf } from './open-lock.ts'

const MAX_LINKS = 40
const SQLITE_HEADER = 'SQLite format 3\0'

const refuse = (to: string, why: string): never => {
  throw new DroverError('request.invalid', `${to} ${why}. Nothing was written: choose another file name.`)
}

const statOf = (path: string) => statSync(path, { throwIfNoEntry: false })

/** The real path that a write would reach, also through a link to a file that doesn't exist yet. */
const followLinks = (path: string, depth = 0): string => {
  if (depth > MAX_LINKS) refuse(path, 'is a loop of symbolic links')
  if (statOf(dirname(path))?.isDirectory() !== true) refuse(path, "is in a folder that doesn't exist")
  const real = join(realpathSync.native(dirname(path)), basename(path))
  const isLink = lstatSync(real, { throwIfNoEntry: false })?.isSymbolicLink() === true
  return isLink ? followLinks(resolve(dirname(real), readlinkSync(real)), depth + 1) : real
}

/** Compares inodes, which also covers hard links and bind mounts. */
const isSameInode = (a: string, b: string): boolean => {
  const [first, second] = [statOf(a), statOf(b)]
  return first !== undefined && first.dev === second?.dev && first.ino === second.ino
}

const isSameFile = (a: string, b: string): boolean =>
  isSameInode(a, b) || (basename(a) === basename(b) && isSameInode(dirname(a), dirname(b)))

const isReplaceable = (path: string): boolean => {
  const stat = statOf(path)
  if (stat === undefined || !stat.isFile() || stat.size === 0) return stat?.isFile() ?? true
  const [file, header] = [openSync(path, 'r'), Buffer.alloc(SQLITE_HEADER.length)]
  readSync(file, header)
  closeSync(file)
  return header.toString('latin1') === SQLITE_HEADER
}

const filesOf = (database: string): string[] => [
  lockFileOf(database),
  ...['', '-wal', '-shm', '-journal'].map((suffix) => followLinks(database) + suffix),
]

/**
 * Returns the real path to which a backup of `database` may be written. Throws `request.invalid` for the live
 * database or its side files under any name, and for an existing file that isn't an earlier backup.
 */
export const resolveBackupTarget = (to: string, database?: string): string => {
  const target = followLinks(to)
  if (database !== undefined && filesOf(database).some((file) => isSameFile(target, file)))
    refuse(to, "is a part of the coordinator's live database")
  if (!isReplaceable(target)) refuse(to, "exists and isn't a database backup")
  if ((statOf(`${target}-wal`)?.size ?? 0) > 0) refuse(to, `is a database in use: ${target}-wal exists`)
  return target
}
