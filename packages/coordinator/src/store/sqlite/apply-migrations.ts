import type Database from 'better-sqlite3'
import { MIGRATIONS } from './migrations/index.ts'

/**
 * Records the schema version that migrations first started from; later calls change nothing. It is also
 * called after each migration, because a new database has no `setting` table before the first.
 */
const recordFirstSchema = (raw: Database.Database, version: number): void => {
  raw.prepare("INSERT OR IGNORE INTO setting (key, value) VALUES ('first-schema', ?)").run(String(version))
}

/** Applies the pending migrations up to a schema version, each atomically with its version number. */
export const applyMigrations = (raw: Database.Database, version = MIGRATIONS.length): void => {
  for (const [index, sql] of MIGRATIONS.slice(0, version).entries()) {
    raw
      .transaction(() => {
        if ((raw.pragma('user_version', { simple: true }) as number) > index) return
        if (index > 0) recordFirstSchema(raw, index)
        raw.exec(sql)
        recordFirstSchema(raw, index)
        raw.pragma(`user_version = ${String(index + 1)}`)
      })
      .immediate()
  }
}
