import Database from 'better-sqlite3'
import { expect, it, onTestFinished } from 'vitest'
import { TABLE_RESTORE_POLICIES } from './restore-policies.ts'
import { MIGRATIONS } from './sqlite/migrations/index.ts'

// For settings, the compiler checks this: `defineSetting` requires a policy.
it('every table declares what a database restore does with it', () => {
  const raw = new Database(':memory:').exec(MIGRATIONS.join(';'))
  onTestFinished(() => void raw.close())
  const tables = raw.prepare(
    "SELECT name FROM sqlite_schema WHERE type = 'table' AND name NOT LIKE 'sqlite_%'",
  )
  expect(new Set(tables.pluck().all())).toEqual(new Set([...Object.keys(TABLE_RESTORE_POLICIES), 'setting']))
})
