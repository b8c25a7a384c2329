import { cpSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { sql } from 'kysely'
import { restoreDatabase } from '../../../packages/coordinator/src/app/commands/restore.ts'
import { markDatabaseRecovered } from '../../../packages/coordinator/src/failover/takeover/take-over.ts'
import { isPostgres } from '../../../packages/coordinator/src/store/catalog.ts'
import { copyDatabase } from '../../../packages/coordinator/src/store/copy-database.ts'
import { readDatabaseUrl } from '../../../packages/coordinator/src/store/database-url.ts'
import { connectPostgres } from '../../../packages/coordinator/src/store/postgres/open.ts'
import { openSqlite } from '../../../packages/coordinator/src/store/sqlite/open.ts'
import { dataDirAt } from '../../../packages/coordinator/src/system/data-dir.ts'
import { startTestCoordinator, type TestCoordinator } from './coordinator.ts'

type Fixture = { coordinator: TestCoordinator }

/**
 * Copies the database directly, so that nothing in the copy identifies it as one of Drover's own backups.
 * Returns the path.
 */
export const copyDatabaseManually = async ({ coordinator: { root, context } }: Fixture): Promise<string> => {
  const file = join(root, 'older.db')
  rmSync(file, { force: true })
  if (isPostgres(context.db)) {
    const copy = await openSqlite(file, { now: 0 })
    await copyDatabase(context.db, copy.db)
    await copy.close()
  } else await sql`vacuum into ${file}`.execute(context.db)
  return file
}

/**
 * Stops the coordinator, runs `work` on its directory, and starts it again a minute later with no hosts
 * connected.
 */
export const restartCoordinatorWith = async (
  fixture: Fixture,
  work: (root: string) => unknown = () => undefined,
): Promise<void> => {
  const { root, clock, stop } = fixture.coordinator
  await stop()
  await work(root)
  clock.advance(60_000)
  fixture.coordinator = await startTestCoordinator({ root, clock })
}

/** Restarts the coordinator as one that has taken over from a lost one with the same database. */
export const restartAsTakeover = async (fixture: Fixture): Promise<void> => {
  const { db, wallTime } = fixture.coordinator.context
  await markDatabaseRecovered(db, { highestEpoch: 0, previousUrls: [], now: wallTime() })
  await restartCoordinatorWith(fixture)
}

/** Runs `drover-coordinator restore FILE --yes` during a restart, and returns its output. */
export const restoreDatabaseBackup = async (fixture: Fixture, file: string): Promise<string> => {
  const printed: string[] = []
  const terminal = { out: (text: string) => void printed.push(text), ask: async () => null }
  await restartCoordinatorWith(fixture, (root) =>
    restoreDatabase(
      { file, yes: true },
      { dataDir: dataDirAt(root), now: fixture.coordinator.clock.now() },
      terminal,
    ),
  )
  return printed.join('')
}

const overwritePostgres = async (url: string, file: string): Promise<void> => {
  const from = await openSqlite(file, { now: 0 })
  const to = await connectPostgres(url)
  await copyDatabase(from.db, to.db, { replace: true })
  await Promise.all([from.close(), to.close()])
}

/** Overwrites the database during a restart, as when an operator copies back an older data directory. */
export const replaceDatabaseManually = (fixture: Fixture, file: string): Promise<void> =>
  restartCoordinatorWith(fixture, async (root) => {
    const url = readDatabaseUrl(dataDirAt(root))
    if (url !== undefined) return overwritePostgres(url, file)
    for (const end of ['-wal', '-shm']) rmSync(dataDirAt(root).database + end, { force: true })
    cpSync(file, dataDirAt(root).database)
  })
