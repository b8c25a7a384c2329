import { oldestReaderSql } from '../../oldest-reader.ts'
import { openRunsSql } from '../../open-runs-sql.ts'
import { ROUTINE_HISTORY_SQL } from '../../routine-history-sql.ts'
import { runPurposeSql } from '../../run-purpose-sql.ts'
import { templatesSql } from '../../templates-sql.ts'
import { tokenCreatorSql } from '../../token-creator-sql.ts'
import { FIRST_MIGRATION } from './0009-first.ts'

/**
 * PostgreSQL's migrations in order; only append to this list. Each version has the same tables as that
 * version in SQLite, so that a backup can be a SQLite file. Every new SQLite migration therefore needs a
 * counterpart here.
 */
export const POSTGRES_MIGRATIONS: readonly { readonly version: number; readonly sql: string }[] = [
  { version: 9, sql: FIRST_MIGRATION },
  { version: 10, sql: runPurposeSql('text COLLATE "C"') },
  { version: 11, sql: templatesSql({ text: 'text COLLATE "C"', integer: 'bigint' }) },
  { version: 12, sql: oldestReaderSql('0.37.0') },
  { version: 13, sql: oldestReaderSql('0.38.0') },
  { version: 14, sql: tokenCreatorSql('text COLLATE "C"') },
  { version: 15, sql: openRunsSql('text COLLATE "C"') },
  { version: 16, sql: ROUTINE_HISTORY_SQL },
  { version: 17, sql: oldestReaderSql('0.41.0') },
  { version: 18, sql: oldestReaderSql('0.42.0') },
]

export const POSTGRES_SCHEMA_VERSION = Math.max(...POSTGRES_MIGRATIONS.map(({ version }) => version))
