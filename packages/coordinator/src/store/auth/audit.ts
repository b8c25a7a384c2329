import { hashAuditEntry, type AuditEntry, type Time } from '@drover/protocol'
import type { Expression, ExpressionBuilder, SqlBool } from 'kysely'
import { firstLogSeqOf, latestClusterUid } from '../cluster-identities.ts'
import type { Db } from '../db.ts'
import type { Schema } from '../schema.ts'
import { transact } from '../transact.ts'

/** An audit entry before it is added to the hash chain. */
export type NewAuditEntry = Omit<AuditEntry, 'seq' | 'before' | 'digest'>

/** Reads the newest audit entry's sequence number and digest, or 0 and an empty digest if the log is empty. */
export const readAuditHead = async (db: Db): Promise<Pick<AuditEntry, 'seq' | 'digest'>> =>
  (await db
    .selectFrom('audit')
    .select(['seq', 'digest'])
    .orderBy('seq', 'desc')
    .limit(1)
    .executeTakeFirst()) ?? { seq: 0, digest: '' }

/** A database stores a lone surrogate as U+FFFD, and the digest must cover what is read back. */
const wellFormed = (entry: NewAuditEntry): NewAuditEntry =>
  Object.fromEntries(
    Object.entries(entry).map(([key, value]) => [
      key,
      typeof value === 'string' ? value.toWellFormed() : value,
    ]),
  ) as NewAuditEntry

/** Appends an audit entry in its own transaction and returns its sequence number. */
export const appendAudit = (db: Db, newEntry: NewAuditEntry): Promise<number> =>
  transact(db, async (trx) => {
    const head = await readAuditHead(trx)
    const entry = { ...wellFormed(newEntry), seq: head.seq + 1, before: head.digest }
    await trx
      .insertInto('audit')
      .values({ ...entry, digest: hashAuditEntry(entry) })
      .execute()
    return entry.seq
  })

/**
 * Reads the audit entries after a sequence number, oldest first and without gaps, starting at the first one
 * at or after `since`.
 */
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

/** A filter for the audit log. A null cluster or host matches any. */
export type AuditFilter = {
  readonly before: number
  readonly cluster: string | null
  readonly host: string | null
  readonly limit: number
}

/**
 * A SQL condition that excludes the audit entries of earlier clusters with this name. Entries about a
 * cluster's first plan predate the cluster, so they are matched by plan id.
 */
const isOwnLine = (by: ExpressionBuilder<Schema, 'audit'>, cluster: string): Expression<SqlBool> =>
  by.or([
    by('seq', '>=', firstLogSeqOf(cluster, 'first_audit')),
    by(
      'plan',
      'in',
      by.selectFrom('forecast').select('id').where('cluster_uid', '=', latestClusterUid(cluster)),
    ),
  ])

/** Reads one audit entry per API request, newest first: its outcome or, if none was recorded, its start. */
export const readAuditedActions = (
  db: Db,
  { before, cluster, host, limit }: AuditFilter,
): Promise<AuditEntry[]> =>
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

/** Deletes up to `max` audit entries older than `before`, oldest first. The newest such entry is always kept. */
export const pruneAuditLog = async (db: Db, before: Time, max: number): Promise<number> => {
  const oldest = await db
    .selectFrom('audit')
    .select(['seq', 'at'])
    .orderBy('seq')
    .limit(max + 1)
    .execute()
  const firstNew = oldest.findIndex(({ at }) => at >= before)
  const kept = oldest.at(firstNew === -1 ? -1 : Math.max(0, firstNew - 1))?.seq ?? 0
  return Number((await db.deleteFrom('audit').where('seq', '<', kept).executeTakeFirst()).numDeletedRows)
}
