import {
  type Datastore,
  DroverError,
  type ScheduledJob,
  scheduledJobId,
  type HostId,
  type OrderReport,
} from '@drover/protocol'
import { createJobRecord, orderFromJobRecord } from '../core/schedule/job-order.ts'
import { MAX_JOB_ATTEMPTS, type JobAttempts } from '../core/schedule/retry.ts'
import type { HostWriter } from '../host/host.ts'
import { DATASTORE_PATHS } from '../host/read/datastore.ts'
import { readClaimFile } from '../host/read/k3s-markers.ts'
import { checkOrderPolicy } from './accept-order.ts'
import type { AttemptId } from './journal.ts'
import type { JournaledAttempt, JournalStore } from './journal-store.ts'

/** Dependencies for journaling a scheduled job. `at` returns its arrival time in ms. */
export type ScheduledJobOptions = {
  readonly host: HostWriter
  readonly hostId: HostId
  readonly store: JournalStore
  readonly at: () => number
  readonly onReport: (report: OrderReport) => void
}

/** The max attempts for each kind of scheduled job. Only failed jobs and refused prune jobs are retried. */
const MAX_ATTEMPTS: Readonly<Record<ScheduledJob['what'], number>> = {
  sched: MAX_JOB_ATTEMPTS,
  prune: 99,
  tidy: 1,
}

const hasFailed = ({ state }: JournaledAttempt): boolean =>
  state.at === 'ended' && state.end.type === 'FAILED'

/** True if the attempt has no journal records, not even a refusal. */
const isUnused = (entry: JournaledAttempt | null): boolean =>
  entry === null || (entry.corrupt === null && entry.state.at === 'empty')

const nextAttempt = (store: JournalStore, job: ScheduledJob, order: AttemptId['order']): AttemptId | null => {
  for (let attempt = 1; attempt <= MAX_ATTEMPTS[job.what]; attempt += 1) {
    const entry = store.find({ order, attempt })
    if (entry === null || isUnused(entry)) return { order, attempt }
    const isRefused = entry.state.at === 'ended' && entry.state.end.type === 'REFUSED'
    if (!hasFailed(entry) && !(isRefused && job.what === 'prune')) return null
  }
  return null
}

/** Returns the journaled attempts of a scheduled job, or null if there are none. */
export const readJobAttempts = (store: JournalStore, job: ScheduledJob): JobAttempts | null => {
  const order = scheduledJobId(job)
  let last: JournaledAttempt | null = null
  for (let attempt = 1; attempt <= MAX_ATTEMPTS[job.what]; attempt += 1) {
    const entry = store.find({ order, attempt })
    if (entry === null || isUnused(entry)) break
    last = entry
  }
  return last === null ? null : { attempts: last.id.attempt, failed: hasFailed(last) }
}

/**
 * Detects the datastore type from the disk, because the cluster may have migrated to etcd since its schedules
 * were set.
 */
const detectDatastore = async (host: HostWriter): Promise<Datastore> =>
  (await host.files.has(DATASTORE_PATHS.member)) ? 'etcd' : 'sqlite'

/**
 * Writes a scheduled job to the journal so that it runs like a step from the coordinator. It needs no
 * signature, because it never comes from the network, but the host's policy and VETO files still apply.
 * Returns the attempt to run, or null if the job is already in the journal or was refused.
 */
export const journalScheduledJob = async (
  job: ScheduledJob,
  options: ScheduledJobOptions,
): Promise<AttemptId | null> => {
  const { host, hostId, store, onReport } = options
  const claim = await readClaimFile(host)
  if (claim === null || claim === 'damaged')
    throw new DroverError('order.claim', `claim.json is ${claim ?? 'missing'}`)
  const { id: order, record } = createJobRecord(job, {
    claim,
    datastore: await detectDatastore(host),
    host: hostId,
    at: options.at(),
  })
  const id = nextAttempt(store, job, order)
  if (id === null) return null
  const typed = orderFromJobRecord(order, record, id.attempt)
  if (typed === null) throw new DroverError('order.kind', `a schedule can't run ${order}`)
  const denial = await checkOrderPolicy(host, typed)
  if (denial === null) {
    store.append(id, [record])
    return id
  }
  store.append(id, [{ type: 'REFUSED', ...denial }])
  onReport({ ...id, state: 'refused', code: denial.code, message: denial.message.slice(0, 2000) })
  return null
}
