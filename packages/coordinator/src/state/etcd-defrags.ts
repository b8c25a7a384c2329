import type { Defrag } from '../core/etcd/defrag.ts'
import type { ClusterRow } from '../store/clusters.ts'
import type { Db } from '../store/db.ts'
import { readSetting, type Setting } from '../store/settings.ts'

/** The running or last defragmentation of each cluster, by name. It is changed only after a commit. */
export type EtcdDefrags = Map<string, Defrag>

const keyOf = (cluster: string): string => `etcd-defrag/${cluster}`

export const defragSetting = (cluster: string, defrag: Defrag): Setting => ({
  key: keyOf(cluster),
  value: defrag,
})

export const loadEtcdDefrags = async (
  db: Db,
  {
    clusters,
    etcdDefrags,
  }: { readonly clusters: ReadonlyMap<string, unknown>; readonly etcdDefrags: EtcdDefrags },
): Promise<void> => {
  for (const name of clusters.keys()) {
    const defrag = await readSetting<Defrag>(db, keyOf(name))
    if (defrag !== null) etcdDefrags.set(name, defrag)
  }
}

/** Ignores what an earlier cluster of the same name has left, and what was begun before a restore. */
export const defragOf = (
  { etcdDefrags }: { readonly etcdDefrags: EtcdDefrags },
  { name, uid, settled }: ClusterRow,
): Defrag | undefined => {
  const defrag = etcdDefrags.get(name)
  return defrag !== undefined && defrag.uid === uid && defrag.incarnation === settled.incarnation
    ? defrag
    : undefined
}
