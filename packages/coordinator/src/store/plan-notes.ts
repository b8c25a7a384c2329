import type { SpecText } from '@drover/protocol'
import type { ClusterRow } from './clusters.ts'
import { insertionOrder } from './insertion-order.ts'
import type { Db } from './db.ts'
import { JSON_DOCUMENTS, JSON_VERSION, parseStoredJson } from './json/index.ts'

/** A spec's text and files as the user submitted them. */
export type SubmittedSpec = Pick<SpecText, 'text' | 'files'>

export type PlanMetadata = {
  readonly written: SubmittedSpec | null
  /** The text started from the approved one, and not from a file. */
  readonly isEdit: boolean
  readonly discardedBy: string | null
}

/** Stores a plan's spec as it was submitted, including comments. */
export const writeSpecText = async (
  db: Db,
  id: string,
  written: SubmittedSpec & { readonly isEdit?: true },
): Promise<void> => {
  await db
    .insertInto('forecast_note')
    .values({ id, spec: JSON.stringify(written), json_version: JSON_VERSION })
    .execute()
}

export type PlanDiscard = { readonly id: string; readonly by: string }

/** Marks a plan as no longer pending. It can still be approved by its ID. */
export const unlistPlan = async (db: Db, id: string): Promise<void> => {
  await db.updateTable('forecast').set({ quiet: 1 }).where('id', '=', id).where('quiet', '=', 0).execute()
}

/** Marks a plan as discarded, so that it is no longer pending and can't be approved. */
export const markPlanDiscarded = async (db: Db, { id, by }: PlanDiscard): Promise<void> => {
  await unlistPlan(db, id)
  await db
    .insertInto('forecast_note')
    .values({ id, discarded_by: by, json_version: JSON_VERSION })
    .onConflict((on) => on.column('id').doUpdateSet({ discarded_by: by }))
    .execute()
}

export const readPlanMetadata = async (db: Db, id: string): Promise<PlanMetadata> => {
  const {
    spec = null,
    discarded_by: discardedBy = null,
    json_version: version = JSON_VERSION,
  } = (await db.selectFrom('forecast_note').selectAll().where('id', '=', id).executeTakeFirst()) ?? {}
  const ref = { table: 'forecast_note', id, version }
  if (spec === null) return { written: null, isEdit: false, discardedBy }
  const { text, files, isEdit = false } = parseStoredJson(JSON_DOCUMENTS.specText, spec, ref)
  return { written: { text, files }, isEdit, discardedBy }
}

/** A spec's text, and the approved plan that has it. */
export type ApprovedText = { readonly id: string; readonly written: SubmittedSpec }

/** Reads a cluster's newest approved text. Plans for rotations, restores and repairs have none. */
export const readApprovedText = async (
  db: Db,
  { name, uid }: Pick<ClusterRow, 'name' | 'uid'>,
  before = Number.MAX_SAFE_INTEGER,
): Promise<ApprovedText | null> => {
  const { id = '' } =
    (await db
      .selectFrom('forecast')
      .innerJoin('forecast_note', 'forecast_note.id', 'forecast.id')
      .select('forecast.id')
      .where('cluster', '=', name)
      .where('cluster_uid', '=', uid)
      .where('approved_at', '<', before)
      .where('spec', 'is not', null)
      .orderBy('approved_at', 'desc')
      .orderBy(insertionOrder('forecast'), 'desc')
      .limit(1)
      .executeTakeFirst()) ?? {}
  const { written } = await readPlanMetadata(db, id)
  return written && { id, written }
}
