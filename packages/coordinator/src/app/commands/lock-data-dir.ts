import { closeSync, openSync } from 'node:fs'
import { lockFileOf, tryLock } from '../../store/sqlite/open-lock.ts'
import { runAsOwnerOf } from './as-owner.ts'
import type { DatabaseCommandContext } from './init.ts'
import { findProcessUsing } from './service.ts'
import { refuseCommand } from './arguments.ts'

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
