import type { Context } from './context.ts'
import { revokedIdsOf } from './revocations.ts'
import { type Changes, writeChanges } from '../store/changes.ts'
import { isDiskFault } from '../store/is-disk-fault.ts'
import { skippedReleaseIdsOf } from './state/skipped-releases.ts'
import { applyChanges } from './state/apply-changes.ts'
import type { FleetState } from './state/fleet-state.ts'

type CommitContext = Pick<Context, 'db' | 'state' | 'removals' | 'publishEvent'>

/** Runs a write and records in the state whether it failed because the disk is full. */
export const trackDiskFull = async <T>(
  { disk }: Pick<FleetState, 'disk'>,
  write: () => Promise<T>,
): Promise<T> => {
  try {
    const written = await write()
    disk.isFull = false
    return written
  } catch (error) {
    disk.isFull ||= isDiskFault(error)
    throw error
  }
}

/**
 * The only way to change the database and the in-memory state. Writes all changes in one transaction, then
 * patches the state and publishes the events; if it throws, nothing changed. Call it while holding the lock.
 * Empty changes start no transaction.
 */
export const commit = async (
  { db, state, removals, publishEvent }: CommitContext,
  changes: Changes,
): Promise<void> => {
  if (Object.values(changes).every((rows) => rows.length === 0)) return
  const events = await trackDiskFull(state, () => writeChanges(db, changes))
  removals.add([...revokedIdsOf(changes), ...skippedReleaseIdsOf(state.clusters, changes)])
  applyChanges(state, changes)
  for (const { id } of changes.hosts ?? []) state.unflushedHosts.delete(id)
  for (const event of events) publishEvent(event)
}

/**
 * Commits data that the host will report again. If the disk is full, only the in-memory state is updated, so
 * that a full disk doesn't disconnect hosts.
 */
export const commitHostReport = async (context: CommitContext, changes: Changes): Promise<void> => {
  try {
    await commit(context, changes)
  } catch (error) {
    if (!isDiskFault(error)) throw error
    applyChanges(context.state, changes)
  }
}
