import type { Kysely } from 'kysely'
import type { Schema } from './schema.ts'

/** The database or a transaction on it. Every query function accepts either. */
export type Db = Kysely<Schema>
