import { auditDigest, type AuditEntry, type Time } from '@drover/protocol'
import type { Expression, ExpressionBuilder, SqlBool } from 'kysely'
import { firstLineOf, latestUid } from './cluster-identities.ts'
import type { Db } from './db.ts'
import type { Schema } from './schema.ts'
import { transact } from './transact.ts'

/** A line before it has its place in the chain. */
export type NewAuditEntry = Omit<AuditEntry, 'seq' | 'before' | 'digest'>

/** The newest line's number and digest; 0 and nothing where there is none. */
export const readAuditHead = async (db: Db): Promise<Pick<AuditEntry, 'seq' | 'digest'>> =>
  (await db
    .selectFrom('audit')
    .select(['seq', 'digest'])
    .orderBy('seq', 'desc')
    .limit(1)
    .executeTakeFirst()) ?? { seq: 0, digest: '' }

/** Appends a line, in a commit of its own; resolves with its number. */
export const appendAudit = (db: Db, line: NewAuditEntry): Promise<number> =>
  transact(db, async (trx) => {
    const head = await readAuditHead(trx)
    const entry = { ...line, seq: head.seq + 1, before: head.digest }
    await trx
      .insertInto('audit')
      .values({ ...entry, digest: auditDigest(entry) })
      .execute()
    return entry.seq
  })

/** Lines after a number, oldest first, beginning with the first one from a time on: none is left out between. */
export const readAudit = async (
  db: Db,
  { after, since, limit }: { readonly after: number; readonly since: Time; readonly limit: number },
): Promise<AuditEntry[]> => {
  const later = db.selectFrom('audit').where('seq', '>', after).orderBy('seq')
  return later
    .selectAll()
    .where('seq', '>=', later.select('seq').where('at', '>=', since).limit(1))
    .limit(limit)
    .execute()
}

/** Of which cluster and host; null: of any. */
export type LogWanted = {
  readonly before: number
  readonly cluster: string | null
  readonly host: string | null
  readonly limit: number
}

/** Leaves out the lines of earlier clusters of this name. A cluster's first plan is older than the cluster. */
const isOwnLine = (by: ExpressionBuilder<Schema, 'audit'>, cluster: string): Expression<SqlBool> =>
  by.or([
    by('seq', '>=', firstLineOf(cluster, 'first_audit')),
    by('plan', 'in', by.selectFrom('forecast').select('id').where('cluster_uid', '=', latestUid(cluster))),
  ])

/** One line for each request, newest first: how it ended or, where that isn't known, that it was asked for. */
export const readDeeds = (db: Db, { before, cluster, host, limit }: LogWanted): Promise<AuditEntry[]> =>
  db
    .selectFrom('audit')
    .selectAll()
    .where('seq', '<', before)
    .where((by) =>
      by.not(by.exists(by.selectFrom('audit as end').select('end.seq').whereRef('end.of', '=', 'audit.seq'))),
    )
    .$if(cluster !== null, (query) =>
      query.where('cluster', '=', cluster).where((by) => isOwnLine(by, cluster ?? '')),
    )
    .$if(host !== null, (query) => query.where('on', '=', host).where('what', 'like', 'host.%'))
    .orderBy('seq', 'desc')
    .limit(limit)
    .execute()

/** Lets go of some of the oldest lines, but never of the last one from before that time. */
export const forgetAudit = async (db: Db, before: Time, most: number): Promise<number> => {
  const oldest = await db
    .selectFrom('audit')
    .select(['seq', 'at'])
    .orderBy('seq')
    .limit(most + 1)
    .execute()
  const firstNew = oldest.findIndex(({ at }) => at >= before)
  const kept = oldest.at(firstNew === -1 ? -1 : Math.max(0, firstNew - 1))?.seq ?? 0
  return Number((await db.deleteFrom('audit').where('seq', '<', kept).executeTakeFirst()).numDeletedRows)
}
