import {
  type ScheduledJob,
  type HostId,
  type OrderReport,
  parseScheduledJobId,
  createMessage,
  type Message,
  STEPS,
} from '@drover/protocol'
import { commit } from '../../fleet/commit.ts'
import { isOrderEnded, transitionOrder } from '../../core/run/order.ts'
import { type OrderRow, readOrder } from '../../store/orders.ts'
import { hostNameOf } from '../../fleet/state/host-name.ts'
import { clusterOfHost } from '../../fleet/state/queries.ts'
import type { CommitDeps } from '../../fleet/context.ts'

const NO_BYTES = new Uint8Array()
const STEP_KINDS = {
  sched: 'snapshot.take',
  prune: 'snapshot.delete',
  tidy: 'snapshot.tidy',
} as const satisfies Record<ScheduledJob['what'], string>

/**
 * Stores the result of a job that a host ran on its own schedule, such as a snapshot. It goes in the table of
 * step orders, although the coordinator sent none. Duplicates and results from hosts without a cluster are
 * dropped.
 */
export const recordScheduledJob = async (
  context: CommitDeps,
  host: HostId,
  report: OrderReport,
): Promise<void> => {
  const job = parseScheduledJobId(report.order)
  const state = transitionOrder(
    { kind: 'sent', at: context.now() },
    { kind: 'reported', at: context.now(), report },
  )
  const cluster = clusterOfHost(context.state, host)
  if (job === null || cluster === null || !isOrderEnded(state)) return
  const id = `${host}/${report.order}/${String(report.attempt)}`
  if ((await readOrder(context.db, id)) !== null) return
  const kind = STEP_KINDS[job.what]
  const row: OrderRow = {
    id,
    run: null,
    request: null,
    cluster: cluster.name,
    host,
    kind,
    actionKey: `${kind}@${host}#${report.order}`,
    class: 'prepare',
    change: null,
    attempt: report.attempt,
    state,
    bytes: NO_BYTES,
    signature: NO_BYTES,
    createdAt: job.at,
    endedAt: context.now(),
  }
  const name = hostNameOf(context.state, host)
  const message = jobResultMessage(job, name, state)
  // Snapshots come and go all day, but a cleanup is rare and removes what no backup has.
  const isRoutine = state.kind === 'done' && job.what !== 'tidy'
  await commit(context, {
    scheduledJobs: [row],
    events: isRoutine ? [] : [{ at: context.now(), cluster: cluster.name, host: name, said: message }],
  })
}

const FAILURE_CODES = {
  sched: 'schedule.failed',
  prune: 'schedule.prune-failed',
  tidy: 'schedule.tidy-failed',
} as const

/** Lists the snapshots and folders that a cleanup job removed. Empty if the result names none. */
const removedNamesOf = (state: OrderRow['state']): string => {
  const read = STEPS['snapshot.tidy'].result.safeParse(state.kind === 'done' ? state.result : null)
  return read.success ? [...read.data.snapshots, ...read.data.folders].join(', ') : ''
}

const jobResultMessage = (job: ScheduledJob, host: string, state: OrderRow['state']): Message => {
  const planned = new Date(job.at).toISOString().replace(':00.000Z', 'Z')
  const message = 'message' in state ? state.message : state.kind
  return createMessage(state.kind === 'done' ? 'schedule.tidied' : FAILURE_CODES[job.what], {
    host,
    schedule: job.schedule,
    planned,
    message,
    names: removedNamesOf(state),
  })
}
