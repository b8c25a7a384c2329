import { INIT } from './0001-init.ts'
import { TOKENS_OF_PEOPLE } from './0002-tokens-of-people.ts'
import { WORDS_FOR_COPIES } from './0003-words-for-copies.ts'
import { QUICK_WITH_HISTORY } from './0004-quick-with-history.ts'
import { QUIET_PLANS } from './0005-quiet-plans.ts'
import { PAGE_AND_AUDIT } from './0006-page-and-audit.ts'
import { CLUSTER_UID } from './0007-cluster-uid.ts'
import { COMPATIBILITY } from './0008-compatibility.ts'

/** All migrations in order; the position is the schema version. Only ever appended to. */
export const MIGRATIONS: readonly string[] = [
  INIT,
  TOKENS_OF_PEOPLE,
  WORDS_FOR_COPIES,
  QUICK_WITH_HISTORY,
  QUIET_PLANS,
  PAGE_AND_AUDIT,
  CLUSTER_UID,
  COMPATIBILITY,
]
