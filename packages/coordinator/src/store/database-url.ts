import { existsSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import * as z from 'zod'
import { decodeText, writeFileDurably } from '@drover/protocol/node'
import type { DataDir } from '../system/data-dir.ts'
import { dataFileError } from '../system/data-file-error.ts'

type Root = Pick<DataDir, 'root'>
type Env = Readonly<Record<string, string | undefined>>

/**
 * The file that selects PostgreSQL. It is separate from config.json, because it contains a password and isn't
 * backed up.
 */
export const databaseSettingsFileOf = ({ root }: Root): string => join(root, 'database.json')

const DatabaseSettingsSchema = z.strictObject({ url: z.string().trim().min(1) })

const HINT = 'It must hold {"url": "postgres://USER:PASSWORD@HOST:5432/DATABASE"}.'

/** Returns DROVER_DATABASE_URL, unless it is unset or empty. */
export const databaseUrlFromEnv = (env: Env): string | undefined =>
  env['DROVER_DATABASE_URL']?.trim() || undefined

/**
 * Returns PostgreSQL's URL from the environment (`databaseUrl`) or else database.json, or undefined for
 * SQLite.
 */
export const readDatabaseUrl = (
  dataDir: Root & { readonly databaseUrl?: string | undefined },
): string | undefined => dataDir.databaseUrl ?? readUrlFile(databaseSettingsFileOf(dataDir))

const readUrlFile = (file: string): string | undefined => {
  if (!existsSync(file)) return undefined
  const stat = statSync(file)
  if (!stat.isFile()) throw dataFileError(file, "isn't a file", HINT)
  if ((stat.mode & 0o077) !== 0)
    throw dataFileError(file, 'can be read by other users', `Run: sudo chmod 600 ${file}`)
  const text = decodeText(readFileSync(file), file)
  try {
    return DatabaseSettingsSchema.parse(JSON.parse(text)).url
  } catch (error) {
    // The parsers' messages quote their input, which has the password.
    throw dataFileError(file, error instanceof SyntaxError ? "isn't valid JSON" : 'has wrong fields', HINT)
  }
}

/** Selects PostgreSQL from the next start on. The file gets mode 0600. */
export const writeDatabaseUrl = (dataDir: Root, url: string): void =>
  writeFileDurably(databaseSettingsFileOf(dataDir), `${JSON.stringify({ url }, null, 2)}\n`)
