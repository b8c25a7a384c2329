import type { Defrag } from '../core/etcd/defrag.ts'
import type { Db } from './db.ts'
import { parseStoredJson, settingDocument } from './json/index.ts'
import type { Setting } from './settings.ts'

const PREFIX = 'etcd-defrag/'

export const defragSetting = (cluster: string, defrag: Defrag): Setting => ({
  key: `${PREFIX}${cluster}`,
  value: defrag,
})

/** Reads the running or last defragmentation of each cluster, by name. */
export const readEtcdDefrags = async (db: Db): Promise<ReadonlyMap<string, Defrag>> => {
  const rows = await db.selectFrom('setting').selectAll().where('key', 'like', `${PREFIX}%`).execute()
  return new Map(
    rows.map(({ key, value, json_version: version }) => [
      key.slice(PREFIX.length),
      parseStoredJson(settingDocument(key), value, { table: 'setting', id: key, version }) as Defrag,
    ]),
  )
}
