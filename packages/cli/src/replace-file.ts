import { randomBytes } from 'node:crypto'
import {
  accessSync,
  chmodSync,
  chownSync,
  constants,
  lstatSync,
  readlinkSync,
  realpathSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { dirname, resolve } from 'node:path'

/** Follows symbolic links to the file that they name, which may not exist yet. */
export const followLinks = (path: string): string => {
  if (statSync(path, { throwIfNoEntry: false }) !== undefined) return realpathSync(path)
  if (lstatSync(path, { throwIfNoEntry: false }) === undefined) return resolve(path)
  return followLinks(resolve(realpathSync(dirname(path)), readlinkSync(path)))
}

/** Writes a file atomically, so a full disk leaves the old one. Symbolic links stay, and the owner under sudo. */
export const replaceFile = (path: string, content: string | Uint8Array, mode: number): void => {
  const target = followLinks(path)
  const before = statSync(target, { throwIfNoEntry: false })
  const temporary = `${target}.${randomBytes(6).toString('hex')}.tmp`
  try {
    writeFileSync(temporary, content, { mode: 0o600, flag: 'wx', flush: true })
    if (before !== undefined && process.getuid?.() === 0) chownSync(temporary, before.uid, before.gid)
    chmodSync(temporary, mode)
    renameSync(temporary, target)
  } finally {
    rmSync(temporary, { force: true })
  }
}

/** Replaces the text of one of the user's files, and keeps its mode. Throws if the file is read-only. */
export const rewriteFile = (path: string, text: string): void => {
  accessSync(path, constants.W_OK)
  replaceFile(path, text, statSync(path).mode)
}
