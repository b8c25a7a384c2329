import { chmodSync, mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import {
  databaseSettingsFileOf,
  databaseUrlFromEnv,
  readDatabaseUrl,
  writeDatabaseUrl,
} from './database-url.ts'

const newDataDir = () => {
  const root = mkdtempSync(join(tmpdir(), 'drover-url-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  return { root, file: databaseSettingsFileOf({ root }) }
}

it('the variable comes before the private file, and without either there is no URL', () => {
  const dataDir = newDataDir()
  const read = (DROVER_DATABASE_URL: string) =>
    readDatabaseUrl({ ...dataDir, databaseUrl: databaseUrlFromEnv({ DROVER_DATABASE_URL }) })
  expect(read(' ')).toBeUndefined()
  writeDatabaseUrl(dataDir, 'postgres://file')
  expect(statSync(dataDir.file).mode & 0o777).toBe(0o600)
  expect(readDatabaseUrl(dataDir)).toBe('postgres://file')
  expect(read('postgres://env\n')).toBe('postgres://env')
  chmodSync(dataDir.file, 0o640)
  expect(() => readDatabaseUrl(dataDir)).toThrow(`sudo chmod 600 ${dataDir.file}`)
})

it.each([
  '',
  'postgres://u:hunter2@h/d',
  '{"url": "postgres://u:hunter2@h/d}',
  '{"hunter2": 1}',
  '{"url": ""}',
])('refuses the file %j without quoting it', (text) => {
  const dataDir = newDataDir()
  writeFileSync(dataDir.file, text, { mode: 0o600 })
  expect(() => readDatabaseUrl(dataDir)).toThrow(/^(?![^]*hunter2).*(?:isn't valid JSON|has wrong fields)/)
})
