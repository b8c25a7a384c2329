import { existsSync, renameSync, rmSync } from 'node:fs'
import { dirname } from 'node:path'
import { pluralize } from '@drover/protocol/summary'
import { fsyncPath } from '@drover/protocol/node'
import { readSharedFile, sharedFileChanges } from '../../../failover/shared-files/follower.ts'
import { createPublisher } from '../../../failover/shared-files/publisher.ts'
import { checkKek, syncSmallFiles } from '../../../failover/shared-files/small-files.ts'
import { openSqliteDatabase } from '../../startup/open-database.ts'
import { copyDatabase, isEmptyDatabase } from '../../../store/copy-database.ts'
import { writeDatabaseUrl } from '../../../store/database-url.ts'
import type { Db } from '../../../store/db.ts'
import { readForeignTables } from '../../../store/postgres/foreign-tables.ts'
import { LockHeldError, openPostgres } from '../../../store/postgres/open.ts'
import { parsePostgresUrl } from '../../../store/postgres/parse-url.ts'
import { deleteAllSharedFiles } from '../../../store/postgres/shared-file-rows.ts'
import { writeSetting } from '../../../store/settings.ts'
import { openSqlite } from '../../../store/sqlite/open.ts'
import { type DataDir, readKeys, readSettings } from '../../../system/data-dir.ts'
import { refuseCommand } from '../arguments.ts'
import { lockDataDir, runAsOwnerOfAsync } from '../data-dir-access.ts'
import type { DatabaseCommandContext } from '../init.ts'
import { askDatabaseUrl, type SecretSources } from './read-secrets.ts'

type Deps = DatabaseCommandContext & SecretSources & { readonly out: (text: string) => void }

const PROGRESS_INTERVAL_MS = 3_000

const retiredFileOf = ({ database }: DataDir): string => `${database}.before-postgresql`

const nextStepsOf = (
  home: DataDir,
): string => `The coordinator now uses PostgreSQL. Hosts and logins need no change.
The SQLite file is no longer used, and is kept as ${retiredFileOf(home)}.

Next:
  1. Start the coordinator:  sudo systemctl start drover-coordinator
  2. Check it:               drover status
  3. For each standby, install Drover on another machine, copy ${home.kek} there, and run:
     sudo drover-coordinator standby --advertise https://ADDRESS:8443 --kek-file FILE --database-url-file FILE
`

/** Copies the artifacts and backups, and reads each back. */
const copyFiles = async ({ dataDir, out }: Deps, to: Db): Promise<void> => {
  let printedAt = performance.now()
  let count = 0
  const report = (text: string): void => {
    if (performance.now() - printedAt < PROGRESS_INTERVAL_MS) return
    printedAt = performance.now()
    out(`  ${text}\n`)
  }
  out('Copying artifacts and backups.\n')
  const publisher = createPublisher(to, dataDir.root, [])
  await publisher.publishAll(new AbortController().signal, (path) => report(`copying ${path}`))
  for await (const row of sharedFileChanges(to, 0)) {
    for await (const _ of readSharedFile(to, row)) report(`verifying ${row.path}`)
    count += 1
  }
  out(`Copied and verified ${pluralize(count, 'file')}.\n`)
}

const copyEverything = async (deps: Deps, to: Db): Promise<void> => {
  await using from = await openSqliteDatabase(deps.dataDir, deps)
  try {
    // An earlier attempt may have been interrupted.
    await deleteAllSharedFiles(to)
    await copyFiles(deps, to)
    deps.out('Copying the database.\n')
    const tables = await copyDatabase(from.db, to)
    const rows = tables.reduce((sum, table) => sum + table.rows, 0)
    deps.out(`Copied and verified ${pluralize(rows, 'row')} in ${pluralize(tables.length, 'table')}.\n`)
  } catch (error) {
    await deleteAllSharedFiles(to).catch(() => undefined)
    deps.out('The move has failed. The coordinator still uses SQLite, and can be started as before.\n')
    throw error
  }
}

/**
 * Switches the data directory to PostgreSQL, and marks the old SQLite file as a backup. If someone puts that
 * file back, the coordinator treats it like any restored database and changes nothing until an admin
 * confirms.
 */
const switchDatabase = async (deps: Deps, url: string): Promise<void> => {
  const { dataDir } = deps
  rmSync(dataDir.sharedRevisions, { force: true })
  writeDatabaseUrl(dataDir, url)
  for (const suffix of ['', '-wal', '-shm'])
    if (existsSync(dataDir.database + suffix))
      renameSync(dataDir.database + suffix, retiredFileOf(dataDir) + suffix)
  await fsyncPath(dirname(dataDir.database))
  await using retired = await openSqlite(retiredFileOf(dataDir), deps)
  await writeSetting(retired.db, { key: 'is-backup', value: true })
}

const move = async (deps: Deps, url: string): Promise<void> => {
  const { kek } = await readKeys(deps.dataDir)
  const refuseUsed = (contents = "a coordinator's data"): never =>
    refuseCommand(
      `PostgreSQL at ${parsePostgresUrl(url).label} isn't empty: it already has ${contents}. Nothing was changed.\nCreate an empty database, and run this again with its URL.`,
    )
  const [table] = await readForeignTables(url)
  if (table !== undefined) refuseUsed(`the table ${JSON.stringify(table)}`)
  const onWarning = (text: string): void => deps.out(`Warning: ${text}\n`)
  await using opened = await openPostgres(url, { onWarning }).catch((error: unknown) =>
    error instanceof LockHeldError ? refuseUsed() : Promise.reject(error as Error),
  )
  const { db } = opened
  if (!(await isEmptyDatabase(db)) || (await checkKek(db, kek)) !== 'none') refuseUsed()
  await copyEverything(deps, db)
  await switchDatabase(deps, url)
  // Store the keys last, so that no standby can join the database of an abandoned migration.
  await syncSmallFiles(db, deps.dataDir, 'active')
}

/** `migrate`: moves a stopped installation from SQLite to an empty PostgreSQL database. */
export const runMigrateCommand = async (urlFile: string | undefined, deps: Deps): Promise<void> => {
  const { dataDir } = deps
  readSettings(dataDir)
  if (!existsSync(dataDir.database))
    refuseCommand(
      existsSync(dataDir.sharedRevisions)
        ? 'this coordinator already uses PostgreSQL. To see its standbys: drover get coordinators'
        : `there is nothing to move: ${dataDir.database} doesn't exist. To start on PostgreSQL: sudo drover init --advertise https://ADDRESS:8443 --database-url-file FILE`,
    )
  const unlock = lockDataDir(deps)
  try {
    const url = await askDatabaseUrl(urlFile, deps)
    await runAsOwnerOfAsync(dataDir.root, () => move(deps, url))
  } finally {
    unlock()
  }
  deps.out(`\n${nextStepsOf(dataDir)}`)
}
