import type { SpecText } from '@drover/protocol'
import type { Db } from './db.ts'
import { DOCUMENTS, JSON_VERSION, readJson } from './json/index.ts'

/** A spec as somebody sent it. */
export type Written = Pick<SpecText, 'text' | 'files'>

/** What is known of a plan beside its bytes. */
export type ForecastNote = { readonly written: Written | null; readonly discardedBy: string | null }

/** Keeps the spec of a plan as it was written, comments and all. */
export const writeSpecText = async (db: Db, id: string, written: Written): Promise<void> =>
  void (await db
    .insertInto('forecast_note')
    .values({ id, spec: JSON.stringify(written), json_version: JSON_VERSION })
    .execute())

/** Who throws a plan away, by its id. */
export type Discard = { readonly id: string; readonly by: string }

/** From now on nobody has to approve it, and nobody can. */
export const discardForecast = async (db: Db, { id, by }: Discard): Promise<void> => {
  await db.updateTable('forecast').set({ quiet: 1 }).where('id', '=', id).execute()
  await db
    .insertInto('forecast_note')
    .values({ id, discarded_by: by, json_version: JSON_VERSION })
    .onConflict((on) => on.column('id').doUpdateSet({ discarded_by: by }))
    .execute()
}

/** See {@link ForecastNote}. */
export const readNote = async (db: Db, id: string): Promise<ForecastNote> => {
  const {
    spec = null,
    discarded_by: discardedBy = null,
    json_version: version = JSON_VERSION,
  } = (await db.selectFrom('forecast_note').selectAll().where('id', '=', id).executeTakeFirst()) ?? {}
  const ref = { table: 'forecast_note', id, version }
  return { written: spec === null ? null : readJson(DOCUMENTS.specText, spec, ref), discardedBy }
}
