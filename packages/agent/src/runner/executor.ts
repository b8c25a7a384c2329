import { HOUR_MS, type OrderReport, type ScheduledJob } from '@drover/protocol'
import type { SignedOrderText } from '@drover/protocol/wire'
import type { JobAttempts } from '../core/schedule/retry.ts'
import { removeAbandonedStaging } from '../host/staging-folders.ts'
import { reportAndBackOff, superviseAttempt, type Supervisor } from './supervise-attempt.ts'
import { byArrival, finalReportOf, isAttemptUnfinished, openJournalStore } from './journal-store.ts'
import { readJobAttempts } from './scheduled-jobs.ts'
import type { AttemptId } from './journal.ts'
import { type AttemptQueue, createAttemptQueue } from './queue.ts'
import { sweepRollbackCopies } from './rollback-copies.ts'
import {
  type ExecutorOptions,
  type ExecutorState,
  requeue,
  reportCorruptJournal,
  serialized,
  submitScheduledJob,
  submit,
} from './submit-order.ts'

/**
 * Accepts orders, runs them one at a time in child processes, and keeps their results until they are
 * acknowledged. Restore drills and orders that concern no cluster have a queue of their own, so that a drill
 * or a long transfer of a backup doesn't delay a repair. An update of the Drover agent waits in the main
 * queue.
 */
export type Executor = {
  /** Resumes the orders left by an earlier process, then handles new ones. */
  readonly start: () => void
  /** Accepts a signed order. On resolve it is durable in the journal, or permanently refused. */
  readonly submit: (signed: SignedOrderText) => Promise<void>
  /**
   * Accepts a job from the host's own snapshot schedule. Resolves once the job is durably in the journal, and
   * throws if it couldn't be written.
   */
  readonly fire: (job: ScheduledJob) => Promise<void>
  /** Returns the journaled attempts of a scheduled job, or null if there are none. */
  readonly tried: (job: ScheduledJob) => JobAttempts | null
  /** Records that the coordinator has stored this order's result. */
  readonly acknowledge: (ended: AttemptId) => void
  /** Reports of finished orders that haven't been acknowledged. */
  readonly pending: () => readonly OrderReport[]
  /**
   * The number of queued or running orders for the cluster. Every heartbeat calls this, so it reads no
   * journal.
   */
  readonly open: () => number
  /** Stops polling. Running steps continue in their own units. */
  readonly stop: () => void
}

/**
 * The part of the executor that the coordinator connection uses to submit steps and collect results.
 * Submitted steps survive disconnects and agent restarts.
 */
export type OrderService = Omit<Executor, 'fire' | 'tried'>

const RETAINED_JOURNALS = 200

/** Creates the executor for a journal directory. Nothing runs until `start` is called. */
export const createExecutor = (options: ExecutorOptions): Executor => {
  let stopped = false
  let sweeps: NodeJS.Timeout | undefined
  const supervisor: Supervisor = {
    options,
    store: openJournalStore(options.dir, options.hook),
    isStopped: () => stopped,
  }
  const createQueue = (): AttemptQueue =>
    createAttemptQueue({
      execute: (id) => superviseAttempt(supervisor, id),
      backOff: (id, options) => reportAndBackOff(supervisor, id, options),
    })
  const queues = {
    main: createQueue(),
    side: createQueue(),
    volumes: createQueue(),
    downloads: createQueue(),
    urgent: createQueue(),
  }
  const state: ExecutorState = {
    options,
    store: supervisor.store,
    queues,
    submissions: Promise.resolve(),
    corrupt: new Set(),
  }
  return {
    start: () => {
      pruneJournals(state)
      sweepRollbackCopies(options.host, state.store).catch((error: unknown) =>
        options.onWarning(`couldn't remove old rollback copies: ${String(error)}`),
      )
      sweepStaging(options)
      sweeps = setInterval(() => sweepStaging(options), HOUR_MS).unref()
      for (const entry of state.store.all().toSorted(byArrival)) {
        if (entry.corrupt !== null) reportCorruptJournal(state, entry)
        else if (isAttemptUnfinished(entry)) requeue(state, entry)
      }
    },
    submit: (signed) => serialized(state, () => submit(state, signed)),
    fire: (job) => serialized(state, () => submitScheduledJob(state, job)),
    tried: (job) => readJobAttempts(state.store, job),
    acknowledge: ({ order, attempt }) => acknowledge(state, { order, attempt }),
    pending: () =>
      state.store
        .all()
        .flatMap((entry) =>
          entry.state.at === 'ended' && !entry.state.acknowledged ? [finalReportOf(entry)] : [],
        )
        .filter((one) => one !== null),
    open: queues.main.size,
    stop: () => {
      stopped = true
      clearInterval(sweeps)
      for (const queue of Object.values(queues)) queue.stop()
    },
  }
}

const sweepStaging = ({ host, onWarning }: ExecutorOptions): void =>
  void removeAbandonedStaging(host, Date.now()).catch((error: unknown) =>
    onWarning(`couldn't remove an abandoned restore: ${String(error)}`),
  )

const acknowledge = (state: ExecutorState, id: AttemptId): void => {
  const entry = state.store.find(id)
  if (entry?.state.at !== 'ended' || entry.state.acknowledged) return
  state.store.append(id, [{ type: 'ACKED' }])
  pruneJournals(state)
}

/** A failure is only logged, because old journals cost disk space and nothing else. */
const pruneJournals = (state: ExecutorState): void => {
  try {
    state.store.compact(RETAINED_JOURNALS)
  } catch (error) {
    state.options.onWarning(`couldn't remove old journals: ${String(error)}`)
  }
}
