import { copyDatabase } from '../copy-database.ts'
import { type BackupOptions, writeCopiedBackup } from '../sqlite/backup.ts'
import { postgresDb } from './dialect.ts'
import { explaining } from './explain-error.ts'
import { readSchemaVersion } from './migrate.ts'
import type { PostgresTarget } from './parse-url.ts'
import { openSession } from './session.ts'

/**
 * Writes a verified backup as a SQLite file, so that a recovery needs no PostgreSQL. It reads one snapshot on
 * a connection of its own, so the coordinator's queries don't wait for it.
 */
export const writePostgresBackup = async (
  target: PostgresTarget,
  file: string,
  options: BackupOptions,
): Promise<void> => {
  const session = await explaining(target, openSession(target))
  try {
    const version = await readSchemaVersion(session)
    await writeCopiedBackup(file, (copy) => copyDatabase(postgresDb(session), copy), { ...options, version })
  } finally {
    await session.close()
  }
}
