import type { Kysely } from 'kysely'
import type { Schema } from './schema.ts'

/** The database or a transaction on it. Every query function accepts either. */
export type Db = Kysely<Schema>

/** An open database of either kind. `backup` writes a complete, verified backup, which is a SQLite file. */
export type OpenedDatabase = AsyncDisposable & {
  readonly db: Db
  readonly backup: (file: string) => Promise<void>
  readonly close: () => Promise<void>
}
