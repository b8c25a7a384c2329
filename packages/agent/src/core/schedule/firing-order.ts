import {
  type Claim,
  type Datastore,
  type ErrorCode,
  type Firing,
  firingId,
  type HostId,
  type Json,
  type Order,
  type OrderId,
  readFiringId,
  type StepKind,
  type StepParams,
  timeName,
  type TypedOrder,
  typeOrder,
} from '@drover/protocol'
import type { JournalRecord } from '../journal-record.ts'

/** The journal record written before a scheduled job starts. */
export type Fired = Extract<JournalRecord, { type: 'FIRED' }>

/** The only step kinds that a host may run on its own schedule. A signed order can be of any kind. */
const KINDS = {
  sched: 'snapshot.take',
  prune: 'snapshot.delete',
  tidy: 'snapshot.tidy',
} as const satisfies Record<Firing['what'], StepKind>

/**
 * Retention for the snapshots and rollback copies made around changes: keep the newest `keep` of each type,
 * and anything younger than `days`.
 */
export const KEEPS = { keep: 3, days: 7 } as const

/** Returns the name of the snapshot that a schedule takes for a planned time. */
export const madeName = (firing: Pick<Firing, 'schedule' | 'at'>): string =>
  `${firing.schedule}-${timeName(firing.at)}`

const paramsOf = (
  firing: Firing,
  claim: Claim,
  datastore: Datastore,
): StepParams<(typeof KINDS)[Firing['what']]> => {
  const { cluster, incarnation } = claim
  const name = madeName(firing)
  switch (firing.what) {
    case 'sched':
      return { name, cluster, incarnation, datastore }
    case 'prune':
      return { name, cluster }
    case 'tidy':
      return { cluster, ...KEEPS }
  }
}

/**
 * Creates the order ID and journal record for a scheduled job. `host` is this host, `datastore` its current
 * datastore, and `at` the time of arrival in ms.
 */
export const fire = (
  firing: Firing,
  about: { readonly claim: Claim; readonly datastore: Datastore; readonly host: HostId; readonly at: number },
): { readonly id: OrderId; readonly record: Fired } => {
  const { claim, datastore, host, at } = about
  const { cluster, incarnation } = claim
  return {
    id: firingId(firing),
    record: {
      type: 'FIRED',
      kind: KINDS[firing.what],
      params: paramsOf(firing, claim, datastore) as Json,
      cluster,
      incarnation,
      host,
      at,
    },
  }
}

/**
 * Builds the order for a scheduled job's journal record. Returns null if the ID doesn't match the step kind
 * or the params are invalid.
 */
export const firedOrder = (id: OrderId, record: Fired, attempt: number): TypedOrder | null => {
  const firing = readFiringId(id)
  if (firing === null || KINDS[firing.what] !== record.kind) return null
  const order: Order = {
    id,
    run: null,
    request: null,
    cluster: record.cluster,
    audience: record.host,
    kind: record.kind,
    params: record.params,
    incarnation: record.incarnation,
    epoch: 1,
    fence: { resource: `schedule/${firing.schedule}`, value: 1 },
    attempt,
    createdAt: firing.at,
    notAfter: Number.MAX_SAFE_INTEGER,
    ttlMs: 7_200_000,
    forecast: null,
    requestedBy: `schedule ${firing.schedule}`,
    sealed: {},
    answerTo: null,
  }
  return typeOrder(order)
}

/**
 * Returns an error if a scheduled job may no longer run, because the host has since joined another cluster or
 * been restored.
 */
export const claimFault = (
  order: Pick<Order, 'cluster' | 'incarnation'>,
  claim: Claim | null | 'damaged',
): { readonly code: ErrorCode; readonly message: string } | null => {
  if (
    claim !== null &&
    claim !== 'damaged' &&
    claim.cluster === order.cluster &&
    claim.incarnation === order.incarnation
  )
    return null
  return {
    code: 'order.claim',
    message: `this host no longer belongs to cluster ${order.cluster}, incarnation ${String(order.incarnation)}`,
  }
}
