import type { Db } from './db.ts'
import { JSON_VERSION, upgradeStoredJson } from './json/upgrades.ts'
import { readPlanRow } from './plans.ts'

type Stored = { readonly spec: unknown; readonly version: number }

const readPlanSpec = async (db: Db, id: string | null): Promise<readonly Stored[]> => {
  const row = id === null ? null : await readPlanRow(db, id)
  if (row === null) return []
  const { spec } = JSON.parse(row.bytes.toString('utf8')) as Pick<Stored, 'spec'>
  return [{ spec, version: row.json_version ?? JSON_VERSION }]
}

const readClusterSpec = async (db: Db, name: string): Promise<readonly Stored[]> => {
  const rows = await db
    .selectFrom('cluster')
    .select(['spec', 'json_version'])
    .where('name', '=', name)
    .execute()
  return rows.map((row) => ({ spec: JSON.parse(row.spec) as unknown, version: row.json_version }))
}

/**
 * An open rollout knows each cluster's old and new spec by its digest. An upgrade of the stored JSON changes
 * those digests, and the rollout would then skip every cluster as one that has a newer spec.
 */
export const upgradeSpecDigests = async (db: Db, digestOf: (spec: unknown) => string): Promise<void> => {
  const open = db.selectFrom('rollout').select('id').where('ended_at', 'is', null)
  const items = await db
    .selectFrom('rollout_item')
    .select(['rollout_id', 'name', 'forecast_id', 'body'])
    .where('rollout_id', 'in', open)
    .where('json_version', '<', JSON_VERSION)
    .execute()
  for (const item of items) {
    const specs = [...(await readClusterSpec(db, item.name)), ...(await readPlanSpec(db, item.forecast_id))]
    const body = specs.reduce(
      (text, { spec, version }) =>
        text.replaceAll(digestOf(spec), digestOf(upgradeStoredJson('spec', spec, version))),
      item.body,
    )
    if (body !== item.body)
      await db
        .updateTable('rollout_item')
        .set({ body })
        .where('rollout_id', '=', item.rollout_id)
        .where('name', '=', item.name)
        .execute()
  }
}
