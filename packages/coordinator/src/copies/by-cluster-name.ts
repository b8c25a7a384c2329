import type { World } from '../world/world.ts'
import type { CopyRef, CopyStore } from './copy-store.ts'

/**
 * Wraps a backup store so that a snapshot without a UID belongs to the cluster that has, or last had, its
 * cluster name.
 */
export const byClusterName = (store: CopyStore, { copyOwners }: Pick<World, 'copyOwners'>): CopyStore => {
  const owned = (copy: CopyRef): CopyRef => ({ ...copy, uid: copy.uid ?? copyOwners.get(copy.cluster) })
  return {
    ...store,
    begun: (copy) => store.begun(owned(copy)),
    append: (copy, from, body) => store.append(owned(copy), from, body),
    read: (copy, stage) => store.read(owned(copy), stage),
    keep: (copy) => store.keep(owned(copy)),
    remove: (copy, stage) => store.remove(owned(copy), stage),
    placeOf: (cluster, uid) => store.placeOf(cluster, uid ?? copyOwners.get(cluster)),
  }
}
