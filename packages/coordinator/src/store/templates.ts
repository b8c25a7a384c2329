import type { TemplateRecord } from '../core/templates/template.ts'
import type { Db } from './db.ts'
import { readSettingsById, writeSetting } from './settings.ts'
import type { ClusterTarget } from '../core/templates/target.ts'
import type { SettingName, SettingValue } from './setting-table.ts'

/** A template's new record, or null to delete it. */
export type TemplateChange = { readonly name: string; readonly record: TemplateRecord | null }

export type TargetChange = { readonly cluster: string; readonly target: ClusterTarget }

const readAll = async <N extends SettingName>(
  db: Db,
  name: N,
): Promise<ReadonlyMap<string, SettingValue<N>>> => {
  const rows = await db.selectFrom('setting').select('key').where('key', 'like', `${name}/%`).execute()
  return readSettingsById(
    db,
    name,
    rows.map(({ key }) => key.slice(name.length + 1)),
  )
}

export const readTemplates = (db: Db): Promise<ReadonlyMap<string, TemplateRecord>> => readAll(db, 'template')

export const readTargets = (db: Db): Promise<ReadonlyMap<string, ClusterTarget>> => readAll(db, 'target')

export const writeTarget = (db: Db, { cluster, target }: TargetChange): Promise<void> =>
  writeSetting(db, { key: `target/${cluster}`, value: target })

export const writeTemplate = async (db: Db, { name, record }: TemplateChange): Promise<void> => {
  const key = `template/${name}` as const
  if (record === null) await db.deleteFrom('setting').where('key', '=', key).execute()
  else await writeSetting(db, { key, value: record })
}
