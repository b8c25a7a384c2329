import type { TemplateRecord } from '../core/templates/template.ts'
import type { Db } from './db.ts'
import { readSettingsById, writeSetting } from './settings.ts'

/** A template's new record, or null to delete it. */
export type TemplateChange = { readonly name: string; readonly record: TemplateRecord | null }

const SETTING_KEY_PREFIX = 'template/'

export const readTemplates = async (db: Db): Promise<ReadonlyMap<string, TemplateRecord>> => {
  const rows = await db
    .selectFrom('setting')
    .select('key')
    .where('key', 'like', `${SETTING_KEY_PREFIX}%`)
    .execute()
  return readSettingsById(
    db,
    'template',
    rows.map(({ key }) => key.slice(SETTING_KEY_PREFIX.length)),
  )
}

export const writeTemplate = async (db: Db, { name, record }: TemplateChange): Promise<void> => {
  const key = `${SETTING_KEY_PREFIX}${name}` as const
  if (record === null) await db.deleteFrom('setting').where('key', '=', key).execute()
  else await writeSetting(db, { key, value: record })
}
