import { type RawBuilder, sql } from 'kysely'
import type { Schema } from './schema.ts'

/**
 * SQL for a number that rises with each row inserted into a table, and that updates leave alone. Both
 * databases have it for every table, and `selectAll` doesn't return it. Use it wherever the order of rows
 * matters and no column decides it: without ORDER BY, PostgreSQL moves a row when it is updated.
 */
export const insertionOrder = (table: keyof Schema): RawBuilder<number> => sql.ref(`${table}.rowid`)
