import { oldestReaderSql } from '../../oldest-reader.ts'
import { openRunsSql } from '../../open-runs-sql.ts'
import { ROUTINE_HISTORY_SQL } from '../../routine-history-sql.ts'
import { runPurposeSql } from '../../run-purpose-sql.ts'
import { templatesSql } from '../../templates-sql.ts'
import { tokenCreatorSql } from '../../token-creator-sql.ts'
import { INIT_MIGRATION } from './0001-init.ts'
import { API_TOKEN_SCOPE_MIGRATION } from './0002-tokens-of-people.ts'
import { BACKUP_PROVENANCE_MIGRATION } from './0003-words-for-copies.ts'
import { HISTORY_INDEXES_MIGRATION } from './0004-quick-with-history.ts'
import { NO_OP_PLANS_MIGRATION } from './0005-quiet-plans.ts'
import { PAGE_AND_AUDIT_MIGRATION } from './0006-page-and-audit.ts'
import { CLUSTER_UID_MIGRATION } from './0007-cluster-uid.ts'
import { COMPATIBILITY_MIGRATION } from './0008-compatibility.ts'
import { ROLLOUTS_MIGRATION } from './0009-rollouts.ts'

/** All migrations in order; the position is the schema version. Only ever appended to. */
export const MIGRATIONS: readonly string[] = [
  INIT_MIGRATION,
  API_TOKEN_SCOPE_MIGRATION,
  BACKUP_PROVENANCE_MIGRATION,
  HISTORY_INDEXES_MIGRATION,
  NO_OP_PLANS_MIGRATION,
  PAGE_AND_AUDIT_MIGRATION,
  CLUSTER_UID_MIGRATION,
  COMPATIBILITY_MIGRATION,
  ROLLOUTS_MIGRATION,
  runPurposeSql('TEXT'),
  templatesSql({ text: 'TEXT', integer: 'INTEGER' }),
  oldestReaderSql('0.37.0'),
  oldestReaderSql('0.38.0'),
  tokenCreatorSql('TEXT'),
  openRunsSql('TEXT'),
  ROUTINE_HISTORY_SQL,
  oldestReaderSql('0.41.0'),
  oldestReaderSql('0.42.0'),
]
