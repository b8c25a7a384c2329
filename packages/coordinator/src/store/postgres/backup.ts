import { copyDatabase } from '../copy-database.ts'
import { type BackupOptions, writeCopiedBackup } from '../sqlite/backup.ts'
import { postgresDb } from './dialect.ts'
import { explainError } from './explain-error.ts'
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
  const session = await openSession(target).catch((error: unknown) => {
    throw explainError(target, error)
  })
  try {
    const version = await readSchemaVersion(session)
    const fill: Parameters<typeof writeCopiedBackup>[1] = (copy) => copyDatabase(postgresDb(session), copy)
    await writeCopiedBackup(file, fill, { ...options, version })
  } finally {
    await session.close()
  }
}
