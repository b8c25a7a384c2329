import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach } from 'vitest'
import { type OpenedDatabase, openSqlite } from '../../../packages/coordinator/src/store/sqlite/open.ts'

/** A fresh database in its own directory. `reopen` simulates a coordinator restart. */
export type TestDatabaseFixture = {
  folder: string
  file: string
  opened: OpenedDatabase
  readonly reopen: () => Promise<void>
}

/** Opens a database before each test of the calling file and removes it afterwards. */
export const useTestDatabase = (): TestDatabaseFixture => {
  const fixture = {
    reopen: async () => {
      await fixture.opened.close()
      fixture.opened = await openSqlite(fixture.file, { now: 2 })
    },
  } as TestDatabaseFixture
  beforeEach(async () => {
    fixture.folder = mkdtempSync(join(tmpdir(), 'drover-store-'))
    fixture.file = join(fixture.folder, 'drover.db')
    fixture.opened = await openSqlite(fixture.file, { now: 1 })
  })
  afterEach(async () => {
    await fixture.opened.close()
    rmSync(fixture.folder, { recursive: true, force: true })
  })
  return fixture
}
