import { readIdentities } from '../store/cluster-identities.ts'
import { type CopyFile, copyKey, readCopies } from '../store/copies.ts'
import type { Db } from '../store/db.ts'
import type { OpenWorld } from './world.ts'

/** What lies in the store of copies. */
export type CopyFiles = { readonly list: () => Promise<readonly CopyFile[]> }

/**
 * Sorts the stored copies into those of the latest cluster of each name and those of all others. A restored
 * database may know no cluster of a name: then the one with the newest copy counts as the latest.
 */
export const loadCopies = async (db: Db, world: OpenWorld, store: CopyFiles): Promise<void> => {
  const files = await store.list()
  for (const { snapshot, uid } of files.toSorted((a, b) => a.since - b.since))
    if (uid !== undefined) world.copyOwners.set(snapshot.cluster, uid)
  for (const { name, uid } of await readIdentities(db)) world.copyOwners.set(name, uid)
  for (const { uid, ...copy } of await readCopies(db, files)) {
    const { cluster, name } = copy.snapshot
    if (uid === undefined || uid === world.copyOwners.get(cluster))
      world.copies.set(copyKey(cluster, name), copy)
    else world.earlierCopies.set(copyKey(uid, name), { ...copy, uid })
  }
}
