import type { Kysely } from 'kysely'
import type { Schema } from './schema.ts'

/** The database or a transaction on it: every query takes either. */
export type Db = Kysely<Schema>
