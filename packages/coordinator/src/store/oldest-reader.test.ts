import { hash } from 'node:crypto'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import Database from 'better-sqlite3'
import { expect, it, onTestFinished } from 'vitest'
import * as z from 'zod'
import { STEPS, isObject } from '@drover/protocol'
import { JSON_DOCUMENTS, REQUEST_DOCUMENTS } from './json/index.ts'
import { oldestReaderSql } from './oldest-reader.ts'
import { SETTINGS } from './setting-table.ts'
import { applyMigrations } from './sqlite/apply-migrations.ts'
import { MIGRATIONS } from './sqlite/migrations/index.ts'
import { openSqlite } from './sqlite/open.ts'
import { inspectDatabaseBackup } from './sqlite/restore-database.ts'

/** Lists the paths of a JSON schema's fields, and the values of those that have a fixed set. */
const fieldsOf = (path: string, schema: unknown): readonly string[] => {
  if (!isObject(schema)) return []
  const { properties, enum: values = [], const: value = [] } = schema
  const parts = ['items', 'additionalProperties', 'anyOf', 'oneOf'].flatMap((key) => schema[key])
  return [
    path,
    ...[values, value].flat().map((one) => `${path}=${JSON.stringify(one)}`),
    ...Object.entries(isObject(properties) ? properties : {}).flatMap(([key, field]) =>
      fieldsOf(`${path}.${key}`, field),
    ),
    ...parts.flatMap((part) => fieldsOf(path, part)),
  ]
}

it('the stored settings, fields and kinds are those of the schema version', () => {
  const documents: readonly { readonly name: string; readonly schema: z.ZodType }[] = [
    ...Object.values(JSON_DOCUMENTS),
    ...REQUEST_DOCUMENTS.values(),
    ...Object.entries(SETTINGS).map(([name, { schema }]) => ({ name: `setting ${name}`, schema })),
  ]
  const fields = documents.flatMap(({ name, schema }) =>
    fieldsOf(name, z.toJSONSchema(schema, { io: 'input', unrepresentable: 'any' })),
  )
  expect(fields).toEqual(expect.arrayContaining(['spec.reserveMemory', 'run state.cause="shutdown"']))
  const all = [...new Set([...fields, ...Object.keys(STEPS)])].toSorted()
  expect(
    { schema: MIGRATIONS.length, fields: hash('sha256', all.join('\n')).slice(0, 16) },
    'What is stored has changed. If the last migration has been released, append oldestReaderSql(VERSION) for SQLite and PostgreSQL. Then update these values',
  ).toEqual({ schema: 18, fields: '0da0206fa09a4a8d' })
})

it('a database and a backup of a later release are refused, with the release that they need', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'drover-reader-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const create = (name: string): string => {
    const raw = new Database(join(folder, name))
    applyMigrations(raw)
    raw.exec(`${oldestReaderSql('9.1.0')}; PRAGMA user_version = 99`).close()
    return join(folder, name)
  }
  const error = 'newer version of Drover (9.1.0 or later, schema 99): install that version'
  expect(() => inspectDatabaseBackup(create('backup.db'), { name: 'backup.db' })).toThrow(error)
  await expect(openSqlite(create('drover.db'), { now: 1 })).rejects.toThrow(error)
})
