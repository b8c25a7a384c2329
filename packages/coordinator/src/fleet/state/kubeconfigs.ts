import type { PersonalKubeconfig } from '@drover/protocol/kubeconfig'
import type { Db } from '../../store/db.ts'
import { readSetting, type Setting } from '../../store/settings.ts'

/** A personal kubeconfig, from its request until its binding is removed after it has expired. */
export type KubeconfigRecord = Omit<PersonalKubeconfig, 'cluster' | 'kubernetesUser' | 'state'> & {
  /** The ID of the API token that it was issued with. */
  readonly token: string
  /**
   * The incarnation of the cluster in which its binding was last seen, and in which it was removed. A restore
   * starts a new incarnation, in which either may be untrue. `boundIn` is null until the issue has
   * succeeded.
   */
  readonly boundIn: number | null
  readonly removedIn: number | null
}

/** By the cluster's UID, so that a new cluster of the same name starts with none. */
type RecordsByCluster = ReadonlyMap<string, readonly KubeconfigRecord[]>

const KEY = 'kubeconfigs'

export const readKubeconfigRecords = async (db: Db): Promise<RecordsByCluster> =>
  new Map(Object.entries((await readSetting<Record<string, readonly KubeconfigRecord[]>>(db, KEY)) ?? {}))

export const kubeconfigsSetting = (records: RecordsByCluster): Setting => ({
  key: KEY,
  value: Object.fromEntries(records),
})
