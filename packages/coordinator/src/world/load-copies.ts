import { readIdentities } from '../store/cluster-identities.ts'
import { type CopyFile, copyKey, readCopies } from '../store/copies.ts'
import type { Db } from '../store/db.ts'
import type { OpenWorld } from './world.ts'

/** The part of the backup store that lists its files. */
export type CopyFiles = { readonly list: () => Promise<readonly CopyFile[]> }

/**
 * Loads the stored backups into the state, separating those of the latest cluster with each name from all
 * others. If a restored database knows no cluster with a name, the one with the newest backup counts as the
 * latest.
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
