import { closeSync, openSync } from 'node:fs'
import { DroverError } from '@drover/protocol'
import { lockFileOf, tryLock } from '../store/sqlite/open-lock.ts'
import { asOwnerOf } from './as-owner.ts'
import type { Place } from './init.ts'
import { holderOf } from './service.ts'

/**
 * Locks the data directory, once per process, and returns the release function. Throws if it is already in
 * use.
 */
export const lockHome = (place: Place): (() => void) => {
  const { root, database } = place.home
  const release = asOwnerOf(root, () => {
    // Create the lock file here to set its mode, and so that an error names the path.
    closeSync(openSync(lockFileOf(database), 'a', 0o600))
    return tryLock(database, place)
  })
  if (release !== null) return release
  const holder = holderOf(lockFileOf(database))
  throw new DroverError(
    'request.invalid',
    `another coordinator${holder === null ? '' : ` (process ${String(holder)})`} is using ${root}. Nothing was changed.\nStop it first. If it is the service: sudo systemctl stop drover-coordinator`,
  )
}
