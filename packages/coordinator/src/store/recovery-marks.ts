import type { Db } from './db.ts'
import { readRecipients } from './backups/recovery-keys.ts'

/**
 * Reads values that change when a user has changed something through the API, or a secret or recovery key was
 * stored. Plans and kubeconfigs don't count, because scripts request them all day and a recovery needs
 * neither.
 */
export const readRecoveryMarks = async (db: Db): Promise<readonly unknown[]> => [
  await db
    .selectFrom('audit')
    .select('seq')
    .where('outcome', '=', 'done')
    .where('plan', 'is', null)
    .where('what', '!=', 'cluster.kubeconfig')
    .orderBy('seq', 'desc')
    .limit(1)
    .execute(),
  await db
    .selectFrom('secret')
    .select(({ fn }) => [fn.countAll().as('count'), fn.max('created_at').as('newest')])
    .execute(),
  await readRecipients(db),
]
