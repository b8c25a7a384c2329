import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach } from 'vitest'
import type { OpenedDatabase } from '../../../packages/coordinator/src/store/db.ts'
import { connectPostgres } from '../../../packages/coordinator/src/store/postgres/open.ts'
import { type OpenDatabaseOptions, openSqlite } from '../../../packages/coordinator/src/store/sqlite/open.ts'
import { createTestDatabase, dropTestDatabase, isOnPostgres } from '../postgres/test-databases.ts'
import { writeMigratedDatabase } from './migrated-database.ts'

type Options = Pick<OpenDatabaseOptions, 'onCommit'>

/** A fresh database and a directory. `file` exists only on SQLite. `reopen` simulates a coordinator restart. */
export type TestDatabaseFixture = {
  folder: string
  file: string
  opened: OpenedDatabase
  readonly reopen: (options?: Options) => Promise<void>
}

/**
 * Opens a database before each test of the calling file and removes it afterwards. It is on PostgreSQL while
 * the tests are switched to that, unless they are `only` for SQLite.
 */
export const useTestDatabase = (only?: 'sqlite'): TestDatabaseFixture => {
  let url: string | null = null
  const open = (options: Options = {}): Promise<OpenedDatabase> =>
    url === null ? openSqlite(fixture.file, { now: 1, ...options }) : connectPostgres(url, options)
  const fixture = {
    reopen: async (options) => {
      await fixture.opened.close()
      fixture.opened = await open(options)
    },
  } as TestDatabaseFixture
  beforeEach(async () => {
    fixture.folder = mkdtempSync(join(tmpdir(), 'drover-store-'))
    fixture.file = join(fixture.folder, 'drover.db')
    url = only === undefined && isOnPostgres() ? await createTestDatabase() : null
    if (url === null && only === undefined) await writeMigratedDatabase(fixture.file)
    fixture.opened = await open()
  })
  afterEach(async () => {
    await fixture.opened.close()
    if (url !== null) await dropTestDatabase(url)
    rmSync(fixture.folder, { recursive: true, force: true })
  })
  return fixture
}
