import type * as z from 'zod'
import { DroverError } from '@drover/protocol'
import { JSON_VERSION, upgradeStoredJson } from './upgrades.ts'

/** A kind of stored JSON. Errors and upgrades refer to it by `name`. */
export type JsonDocument<T> = { readonly name: string; readonly schema: z.ZodType<T> }

/** The row that JSON is read from, and the version that it was written in. */
export type StoredJsonRowRef = {
  readonly table: string
  readonly id: string | number
  readonly version: number
}

/** The error for a row that can't be used. It never quotes the row, which may hold secrets. */
export const invalidRowError = ({ table, id }: StoredJsonRowRef, problem: string): DroverError =>
  new DroverError(
    'internal',
    `row ${String(id)} of table ${table} in the coordinator's database ${problem}. Restore a backup of the database with drover-coordinator restore FILE, or correct the row.`,
  )

const parse = (name: string, text: string, row: StoredJsonRowRef): unknown => {
  try {
    return JSON.parse(text)
  } catch {
    throw invalidRowError(row, `is invalid (${name}: not JSON)`)
  }
}

/** Parses, upgrades and validates stored JSON; throws an error that names the row and the field. */
export const parseStoredJson = <T>(
  { name, schema }: JsonDocument<T>,
  text: string,
  row: StoredJsonRowRef,
): T => {
  if (row.version > JSON_VERSION)
    throw new DroverError(
      'internal',
      `row ${String(row.id)} of table ${row.table} in the coordinator's database was written by a newer version of Drover (JSON version ${String(row.version)}): install that version`,
    )
  const result = schema.safeParse(upgradeStoredJson(name, parse(name, text, row), row.version))
  if (result.success) return result.data
  const { path = [], message = '' } = result.error.issues[0] ?? {}
  const field = path.length === 0 ? '' : `, field ${path.join('.')}`
  throw invalidRowError(row, `is invalid (${name}${field}: ${message})`)
}
