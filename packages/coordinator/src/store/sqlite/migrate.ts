import { DroverError } from '@drover/protocol'
import { MIGRATIONS } from './migrations/index.ts'
import { writeSqliteBackup, type SqliteSource } from './backup.ts'

/**
 * Records the schema version that migrations first started from; later calls change nothing. It is also
 * called after each migration, because a new database has no `setting` table before the first.
 */
const recordFirstSchema = (raw: SqliteSource['raw'], version: number): void => {
  raw.prepare("INSERT OR IGNORE INTO setting (key, value) VALUES ('first-schema', ?)").run(String(version))
}

/**
 * Applies the pending migrations, each atomically with its version number. An existing database is backed up
 * first.
 */
export const migrateDatabase = async (
  source: SqliteSource,
  options: { readonly file: string; readonly fresh: boolean; readonly now: number },
): Promise<void> => {
  const { raw } = source
  const version = raw.pragma('user_version', { simple: true }) as number
  if (version > MIGRATIONS.length) {
    throw new DroverError(
      'internal',
      `${options.file} was written by a newer version of Drover (schema ${String(version)}): install that version`,
    )
  }
  if (version === MIGRATIONS.length) return
  if (!options.fresh)
    await writeSqliteBackup(
      source,
      `${options.file}.before-${String(MIGRATIONS.length)}-${String(options.now)}`,
    )
  for (const [index, sql] of MIGRATIONS.entries()) {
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
