import { closeSync, openSync, statSync } from 'node:fs'
import { lockFileOf, tryLock } from '../../store/sqlite/open-lock.ts'
import type { DatabaseCommandContext } from './init.ts'
import { findProcessUsing } from './service.ts'
import { refuseCommand } from './arguments.ts'

/** When running as root, switches to the folder's owner. Returns the function that switches back. */
const becomeOwnerOf = (root: string): (() => void) => {
  const { uid, gid } = statSync(root)
  const { seteuid, setegid } = process
  if (process.geteuid?.() !== 0 || uid === 0 || seteuid === undefined || setegid === undefined)
    return () => undefined
  setegid(gid)
  seteuid(uid)
  return () => {
    seteuid(0)
    setegid(0)
  }
}

/**
 * When running as root, does file work as the folder's owner. Otherwise a user who can write to the folder
 * could trick root into touching other files.
 */
export const runAsOwnerOf = <T>(root: string, work: () => T): T => {
  const switchBack = becomeOwnerOf(root)
  try {
    return work()
  } finally {
    switchBack()
  }
}

/** The whole process changes its user, so nothing else may run meanwhile. */
export const runAsOwnerOfAsync = <T>(root: string, work: () => Promise<T>): Promise<T> => {
  const switchBack = becomeOwnerOf(root)
  return work().finally(switchBack)
}

/**
 * Locks the data directory, once per process, and returns the release function. Throws if it is already in
 * use.
 */
export const lockDataDir = (target: DatabaseCommandContext): (() => void) => {
  const { root, database } = target.dataDir
  const release = runAsOwnerOf(root, () => {
    // Create the lock file here to set its mode, and so that an error names the path.
    closeSync(openSync(lockFileOf(database), 'a', 0o600))
    return tryLock(database, target)
  })
  if (release !== null) return release
  const holder = findProcessUsing(lockFileOf(database))
  return refuseCommand(
    `another coordinator${holder === null ? '' : ` (process ${String(holder)})`} is using ${root}. Nothing was changed.\nStop it first. If it is the service: sudo systemctl stop drover-coordinator`,
  )
}
