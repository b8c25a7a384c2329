import { randomBytes } from 'node:crypto'
import { existsSync } from 'node:fs'
import { checkKek, syncSmallFiles } from '../../../failover/shared-files/small-files.ts'
import { openDatabase } from '../../startup/open-database.ts'
import { isEmptyDatabase } from '../../../store/copy-database.ts'
import { databaseSettingsFileOf, readDatabaseUrl, writeDatabaseUrl } from '../../../store/database-url.ts'
import type { Db } from '../../../store/db.ts'
import { connectPostgres } from '../../../store/postgres/open.ts'
import { type DataDir, initDataDir, readKeyEncryptionKey, type Settings } from '../../../system/data-dir.ts'
import { refuseCommand } from '../arguments.ts'

type Target = { readonly dataDir: DataDir; readonly nativeBinding?: string; readonly now: number }

const assertOwnDatabase = async (db: Db, home: DataDir): Promise<void> => {
  const hasKek = existsSync(home.kek)
  const verdict = await checkKek(db, hasKek ? readKeyEncryptionKey(home) : randomBytes(32))
  if (verdict === 'right') return
  const isEmpty = verdict === 'none' && (await isEmptyDatabase(db))
  if (isEmpty && existsSync(home.sharedRevisions))
    refuseCommand(
      "this coordinator's installation isn't in that database. Nothing was changed. Check the database URL.",
    )
  if (verdict === 'wrong' || (!isEmpty && !hasKek))
    refuseCommand(
      'that database belongs to another installation. Nothing was changed.\nUse an empty one, or join it: sudo drover-coordinator standby --advertise https://ADDRESS:8443',
    )
}

/**
 * Sets up the data directory for `init`, on the database that `given` or the settings select. On PostgreSQL
 * it checks the database first, and then stores the keys there.
 */
export const initOnDatabase = async (target: Target, settings: Settings, given?: string): Promise<void> => {
  const { dataDir } = target
  const url = given ?? readDatabaseUrl(dataDir)
  if (url === undefined) return initDataDir(dataDir, settings)
  if (existsSync(dataDir.database))
    refuseCommand(
      'this coordinator has a SQLite database. Nothing was changed. To move it to PostgreSQL: sudo drover-coordinator migrate',
    )
  const { db, close } = await (given === undefined ? openDatabase(dataDir, target) : connectPostgres(url))
  try {
    await assertOwnDatabase(db, dataDir)
    await initDataDir(dataDir, settings)
    if (given !== undefined || !existsSync(databaseSettingsFileOf(dataDir))) writeDatabaseUrl(dataDir, url)
    await syncSmallFiles(db, dataDir, 'active')
  } finally {
    await close()
  }
}
