import { unusableError } from './explain-error.ts'
import { POSTGRES_MIGRATIONS, POSTGRES_SCHEMA_VERSION } from './migrations/index.ts'
import type { Session } from './session.ts'

/** Reads the schema version, which is 0 for a database without Drover's tables. Throws if it is too new. */
export const readSchemaVersion = async ({ query, target }: Session): Promise<number> => {
  const exists = await query("select where to_regclass('drover_schema') is not null")
  if (exists.rowCount === 0) return 0
  const version =
    (await query<{ version: number }>('select version from drover_schema')).rows[0]?.version ?? 0
  if (version > POSTGRES_SCHEMA_VERSION)
    throw unusableError(
      target,
      `was written by a newer version of Drover (schema ${String(version)})`,
      'Install that version on this machine too.',
    )
  return version
}

/** Applies the migrations after a schema version, in one transaction. Call it while holding the lock. */
export const migratePostgres = async ({ client }: Session, from: number): Promise<void> => {
  const pending = POSTGRES_MIGRATIONS.filter(({ version }) => version > from).map(({ sql }) => sql)
  // The statements of one query are one transaction. It has no time limit, unlike the session's queries.
  await client.query(
    [...pending, `update drover_schema set version = ${String(POSTGRES_SCHEMA_VERSION)}`].join(';\n'),
  )
}
