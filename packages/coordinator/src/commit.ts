import type { Context } from './context.ts'
import { removedBy } from './removals.ts'
import { type Changes, writeChanges } from './store/changes.ts'
import { transact } from './store/transact.ts'
import { isDiskFault } from './store/is-disk-fault.ts'
import { patchWorld } from './world/patch-world.ts'
import type { World } from './world/world.ts'

type Committing = Pick<Context, 'db' | 'world' | 'removals' | 'announce'>

/** Remembers whether the disk took the last change. */
export const noting = async <T>({ disk }: Pick<World, 'disk'>, write: () => Promise<T>): Promise<T> => {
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
 * The one way to change what is stored and what the world holds of it: writes all changes in one transaction
 * and, only when that is committed, patches the world and tells the events. Where it throws nothing is
 * changed. Call it in a turn; nothing to change is no commit.
 */
export const commit = async (
  { db, world, removals, announce }: Committing,
  changes: Changes,
): Promise<void> => {
  if (Object.values(changes).every((rows) => rows.length === 0)) return
  const events = await noting(world, () => transact(db, (trx) => writeChanges(trx, changes)))
  removals.add(removedBy(changes))
  patchWorld(world, changes)
  for (const { id } of changes.hosts ?? []) world.unstored.delete(id)
  for (const event of events) announce(event)
}

/**
 * Commits what a host tells of itself, which it will tell again. Where the disk takes no more the world alone
 * has it: a full disk cuts nobody off.
 */
export const commitTold = async (context: Committing, changes: Changes): Promise<void> => {
  try {
    await commit(context, changes)
  } catch (error) {
    if (!isDiskFault(error)) throw error
    patchWorld(context.world, changes)
  }
}
