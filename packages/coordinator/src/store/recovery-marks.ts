import { hash } from 'node:crypto'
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

/**
 * Returns a hash that changes with everything except routine work and what hosts report again. Runs, requests
 * and tokens count through their events and audit entries.
 */
export const readDatabaseDigest = async (db: Db): Promise<string> => {
  const rows = [
    await db.selectFrom('event').select('seq').orderBy('seq', 'desc').limit(1).execute(),
    await db.selectFrom('audit').select('seq').orderBy('seq', 'desc').limit(1).execute(),
    await db.selectFrom('setting').selectAll().orderBy('key').execute(),
    await db.selectFrom('cluster').selectAll().orderBy('name').execute(),
    await db.selectFrom('copy').selectAll().orderBy('cluster').orderBy('name').execute(),
    await db
      .selectFrom('host')
      .select(['id', 'name', 'public_key', 'seal_key', 'state', 'labels', 'address', 'machine'])
      .orderBy('id')
      .execute(),
  ]
  return hash('sha256', JSON.stringify(rows))
}
