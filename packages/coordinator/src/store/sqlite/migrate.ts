import { DroverError } from '@drover/protocol'
import { applyMigrations } from './apply-migrations.ts'
import { MIGRATIONS } from './migrations/index.ts'
import { writeSqliteBackup, type SqliteSource } from './backup.ts'

/** Applies the pending migrations. An existing database is backed up first. */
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
  applyMigrations(raw)
}
