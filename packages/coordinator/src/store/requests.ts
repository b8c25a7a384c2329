import type { Request, RequestId, RequestOfKind, Time } from '@drover/protocol'
import { belongsToLatestCluster } from './cluster-identities.ts'
import type { Db } from './db.ts'
import { insertionOrder } from './insertion-order.ts'
import { JSON_VERSION, parseStoredJson, REQUEST_DOCUMENTS, invalidRowError } from './json/index.ts'
import type { Schema } from './schema.ts'

/**
 * A stored request for a one-time operation such as a snapshot, with its cluster, its outcome and its
 * encrypted answer (a kubeconfig).
 */
export type RequestRow = Request & {
  readonly cluster: string
  readonly message: string | null
  readonly answer: string | null
}

/** Inserts a request, or updates the params and outcome of an existing one. */
export const writeRequest = async (db: Db, row: RequestRow): Promise<void> => {
  const mutable = {
    params: JSON.stringify(row.params),
    state: row.state,
    message: row.message,
    answer: row.answer,
    json_version: JSON_VERSION,
  }
  await db
    .insertInto('request')
    .values({
      id: row.id,
      kind: row.kind,
      cluster: row.cluster,
      asked_by: row.askedBy,
      asked_at: row.askedAt,
      ...mutable,
    })
    .onConflict((on) => on.column('id').doUpdateSet(mutable))
    .execute()
}

export const readRequest = async (db: Db, id: string): Promise<RequestRow | null> => {
  const row = await db.selectFrom('request').selectAll().where('id', '=', id).executeTakeFirst()
  return row === undefined ? null : fromRow(row)
}

/** Returns those of the ids that are stored requests of the given kind for the cluster. */
export const readExistingRequestIds = async (
  db: Db,
  options: {
    readonly cluster: string
    readonly kinds: readonly Request['kind'][]
    readonly ids: readonly RequestId[]
  },
): Promise<readonly RequestId[]> => {
  const rows = await db
    .selectFrom('request')
    .select('id')
    .where('cluster', '=', options.cluster)
    .where(belongsToLatestCluster('request'))
    .where('kind', 'in', options.kinds)
    .where('id', 'in', options.ids)
    .orderBy('id')
    .execute()
  return rows.map(({ id }) => id as RequestId)
}

/** Reads a cluster's newest request of one kind. `state` and `askedAt` narrow the search. */
export const readNewestRequest = async <K extends Request['kind']>(
  db: Db,
  {
    cluster,
    kind,
    state,
    askedAt,
  }: { readonly cluster: string; readonly kind: K } & Partial<Pick<RequestRow, 'state' | 'askedAt'>>,
): Promise<(RequestRow & RequestOfKind<K>) | null> => {
  const row = await db
    .selectFrom('request')
    .selectAll()
    .where('cluster', '=', cluster)
    .where(belongsToLatestCluster('request'))
    .where('kind', '=', kind as Request['kind'])
    .where((by) => by.and({ ...(state && { state }), ...(askedAt !== undefined && { asked_at: askedAt }) }))
    .orderBy(insertionOrder('request'), 'desc')
    .limit(1)
    .executeTakeFirst()
  return row === undefined ? null : (fromRow(row) as RequestRow & RequestOfKind<K>)
}

export const readOpenRequests = async (db: Db): Promise<RequestRow[]> =>
  (
    await db
      .selectFrom('request')
      .selectAll()
      .where('state', '=', 'open')
      .orderBy('cluster')
      .orderBy(insertionOrder('request'))
      .execute()
  ).map(fromRow)

/**
 * Clears the encrypted kubeconfigs stored for requests made before `before`. Clients fetch theirs right away
 * or request a new one.
 */
export const clearOldRequestAnswers = async (db: Db, before: Time): Promise<void> => {
  await db
    .updateTable('request')
    .set({ answer: null })
    .where('asked_at', '<', before)
    .where('answer', 'is not', null)
    .execute()
}

/** Params that an older coordinator didn't store get their schema's defaults. */
const paramsOf = ({ id, kind, params, json_version }: Schema['request']): unknown => {
  const ref = { table: 'request', id, version: json_version }
  const document = REQUEST_DOCUMENTS.get(kind)
  if (document === undefined) throw invalidRowError(ref, `has the unknown kind ${kind}`)
  return parseStoredJson(document, params, ref)
}

const fromRow = (row: Schema['request']): RequestRow =>
  ({
    id: row.id,
    kind: row.kind,
    cluster: row.cluster,
    params: paramsOf(row),
    askedBy: row.asked_by,
    askedAt: row.asked_at,
    state: row.state,
    message: row.message,
    answer: row.answer,
  }) as RequestRow

export type RequestOutcome = {
  readonly state: Exclude<RequestRow['state'], 'open'>
  readonly message: string | null
  readonly answer: string | null
}

export type ClosedRequest = RequestRow & RequestOutcome

export const closeRequest = (row: RequestRow, outcome: RequestOutcome): ClosedRequest => ({
  ...row,
  ...outcome,
})

/** Returns the request closed as withdrawn, with the reason. */
export const withdrawRequest = (row: RequestRow, message: string): ClosedRequest =>
  closeRequest(row, { state: 'withdrawn', message, answer: null })
