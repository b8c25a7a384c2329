import {
  type ClusterClaim,
  type Datastore,
  type ErrorCode,
  type ScheduledJob,
  scheduledJobId,
  type HostId,
  type Json,
  type Order,
  type OrderId,
  parseScheduledJobId,
  type StepKind,
  type StepParams,
  formatCompactTime,
  type TypedOrder,
  toTypedOrder,
} from '@drover/protocol'
import { AUTO_SNAPSHOT_RETENTION } from '@drover/protocol/etcd'
import type { JournalRecord } from '../journal-record.ts'

/** The journal record written before a scheduled job starts. */
export type ScheduledJobRecord = Extract<JournalRecord, { type: 'FIRED' }>

/** The only step kinds that a host may run on its own schedule, without a signed order from the coordinator. */
const JOB_STEP_KINDS = {
  sched: 'snapshot.take',
  prune: 'snapshot.delete',
  tidy: 'snapshot.tidy',
} as const satisfies Record<ScheduledJob['what'], StepKind>

/** Returns the name of the snapshot that a schedule takes for a planned time. */
const scheduledSnapshotName = (job: Pick<ScheduledJob, 'schedule' | 'at'>): string =>
  `${job.schedule}-${formatCompactTime(job.at)}`

const paramsOf = (
  job: ScheduledJob,
  claim: ClusterClaim,
  datastore: Datastore,
): StepParams<(typeof JOB_STEP_KINDS)[ScheduledJob['what']]> => {
  const { cluster, incarnation } = claim
  const name = scheduledSnapshotName(job)
  switch (job.what) {
    case 'sched':
      return { name, cluster, incarnation, datastore }
    case 'prune':
      return { name, cluster }
    case 'tidy':
      return { cluster, ...AUTO_SNAPSHOT_RETENTION }
  }
}

/**
 * Creates the ID and first journal record of a scheduled job. `host` is this host, `datastore` its current
 * datastore, and `at` the time at which the job is recorded, in ms.
 */
export const createJobRecord = (
  job: ScheduledJob,
  about: {
    readonly claim: ClusterClaim
    readonly datastore: Datastore
    readonly host: HostId
    readonly at: number
  },
): { readonly id: OrderId; readonly record: ScheduledJobRecord } => {
  const { claim, datastore, host, at } = about
  const { cluster, incarnation } = claim
  return {
    id: scheduledJobId(job),
    record: {
      type: 'FIRED',
      kind: JOB_STEP_KINDS[job.what],
      params: paramsOf(job, claim, datastore) as Json,
      cluster,
      incarnation,
      host,
      at,
    },
  }
}

/**
 * Builds a step order from a scheduled job's journal record, so that the job runs like a step sent by the
 * coordinator. Returns null if the ID doesn't match the step kind or the params are invalid.
 */
export const orderFromJobRecord = (
  id: OrderId,
  record: ScheduledJobRecord,
  attempt: number,
): TypedOrder | null => {
  const job = parseScheduledJobId(id)
  if (job === null || JOB_STEP_KINDS[job.what] !== record.kind) return null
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
    fence: { resource: `schedule/${job.schedule}`, value: 1 },
    attempt,
    createdAt: job.at,
    notAfter: Number.MAX_SAFE_INTEGER,
    ttlMs: 7_200_000,
    forecast: null,
    requestedBy: `schedule ${job.schedule}`,
    sealed: {},
    answerTo: null,
  }
  return toTypedOrder(order)
}

/**
 * Returns an error if a scheduled job may no longer run, because the host has since joined another cluster or
 * been restored.
 */
export const checkJobClusterMembership = (
  order: Pick<Order, 'cluster' | 'incarnation'>,
  claim: ClusterClaim | null | 'damaged',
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
    message: `this host has left cluster ${order.cluster}, or the cluster has been restored since`,
  }
}
