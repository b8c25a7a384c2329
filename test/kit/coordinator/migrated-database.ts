import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { openSqlite } from '../../../packages/coordinator/src/store/sqlite/open.ts'

const cache: { bytes?: Promise<Uint8Array> } = {}

const migrateNewDatabase = async (): Promise<Uint8Array> => {
  const folder = mkdtempSync(join(tmpdir(), 'drover-migrated-'))
  const file = join(folder, 'drover.db')
  const { db, close } = await openSqlite(file, { now: 1 })
  // Kysely closes only a connection that it has used, and until then the tables are in the write-ahead log.
  await db.selectFrom('setting').select('key').execute()
  await close()
  const bytes = readFileSync(file)
  rmSync(folder, { recursive: true })
  return bytes
}

/** Writes a new SQLite database. The migrations take longer than most tests, so they run once per process. */
export const writeMigratedDatabase = async (file: string): Promise<void> => {
  cache.bytes ??= migrateNewDatabase()
  writeFileSync(file, await cache.bytes, { mode: 0o600 })
}
