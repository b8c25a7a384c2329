import {
  DROVER_LAYOUT,
  DroverError,
  type ErrorCode,
  errorMessageOf,
  isStepKind,
  NO_CLUSTER,
  type Order,
  type OrderReport,
  type ScheduledJob,
  type StepDefinition,
  type StepQueue,
  STEPS,
} from '@drover/protocol'
import type { SignedOrderText } from '@drover/protocol/wire'
import type { JobAttempts } from '../core/schedule/retry.ts'
import type { HostWriter } from '../host/host.ts'
import { absolutePath, joinPath } from '../host/path.ts'
import { acceptOrder, type AcceptOrderOptions, verifyOrder } from './accept-order.ts'
import {
  reportAndBackOff,
  superviseAttempt,
  type Supervisor,
  type SupervisorOptions,
} from './supervise-attempt.ts'
import {
  arrivalTimeOf,
  attemptKey,
  byArrival,
  finalReportOf,
  isAttemptUnfinished,
  type JournaledAttempt,
  type JournalStore,
  openJournalStore,
} from './journal-store.ts'
import { journalScheduledJob, readJobAttempts } from './scheduled-jobs.ts'
import { advanceJournalHead } from './journal-head.ts'
import { type AttemptId, parseJournalName } from './journal.ts'
import { type AttemptQueue, createAttemptQueue } from './queue.ts'

const UNDO_DIR = absolutePath(`${DROVER_LAYOUT.state}/undo`)

/**
 * True if a step's rollback copies can be deleted. They are kept if its undo failed, because the operator may
 * need them.
 */
const isSafeToRemove = (entry: JournaledAttempt | null): boolean =>
  entry?.state.at === 'ended' &&
  !(entry.state.end.type === 'FAILED' && entry.state.end.undone === 'undo-failed')

/**
 * Removes the rollback copies (including token files) of finished attempts whose child process was killed
 * before it could clean up.
 */
const sweepRollbackCopies = async (
  host: Pick<HostWriter, 'files'>,
  store: Pick<JournalStore, 'find'>,
): Promise<void> => {
  for (const name of (await host.files.list(UNDO_DIR)) ?? []) {
    const id = parseJournalName(`${name}.jnl`)
    if (id !== null && isSafeToRemove(store.find(id))) await host.files.removeTree(joinPath(UNDO_DIR, name))
  }
}

/** What the agent process needs to accept steps from the coordinator and run them. */
export type ExecutorOptions = AcceptOrderOptions & SupervisorOptions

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

type ExecutorState = {
  readonly options: ExecutorOptions
  readonly store: JournalStore
  readonly queues: Readonly<Record<StepQueue, AttemptQueue>>
  /** The promise chain that serializes submissions. */
  submissions: Promise<void>
  /** Attempts with a corrupt journal. Each is reported once and never modified. */
  readonly corrupt: Set<string>
}

/** Creates the executor for a journal directory. Nothing runs until `start` is called. */
export const createExecutor = (options: ExecutorOptions): Executor => {
  let stopped = false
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
  const queues = { main: createQueue(), side: createQueue(), volumes: createQueue(), urgent: createQueue() }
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
      for (const queue of Object.values(queues)) queue.stop()
    },
  }
}

const orderOf = ({ options }: ExecutorState, { records: [first] }: JournaledAttempt): Order | null =>
  first?.type === 'RECEIVED' ? verifyOrder(first, options.coordinatorKey()) : null

const isDraining = (state: ExecutorState): boolean =>
  state.store
    .all()
    .some((entry) => isAttemptUnfinished(entry) && orderOf(state, entry)?.kind === 'node.drain')

const queueOf = (state: ExecutorState, order: Order | null): AttemptQueue => {
  if (order === null || !isStepKind(order.kind)) return state.queues.main
  const step = STEPS[order.kind] as Pick<StepDefinition<string, unknown, unknown>, 'queue'>
  const chosen = step.queue?.(order.params, () => isDraining(state))
  return state.queues[chosen ?? (order.cluster === NO_CLUSTER ? 'side' : 'main')]
}

/** An uncordon may be in either queue, so an attempt that is sent again stays where it is. */
const requeue = (state: ExecutorState, entry: JournaledAttempt): void => {
  if (!Object.values(state.queues).some((queue) => queue.has(entry.id)))
    queueOf(state, orderOf(state, entry)).push(entry.id)
}

const reportCorruptJournal = (state: ExecutorState, entry: JournaledAttempt): void => {
  if (state.corrupt.has(attemptKey(entry.id))) return
  state.corrupt.add(attemptKey(entry.id))
  state.options.onWarning(entry.corrupt ?? '')
  state.options.onReport({
    ...entry.id,
    state: 'failed',
    code: 'step.journal',
    message: (entry.corrupt ?? '').slice(0, 2000),
    evidence: '',
    undone: 'undo-failed',
    elapsedMs: 0,
  })
}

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

/**
 * Runs submissions one at a time, because a closed session may still be submitting an order when the next
 * session delivers it again.
 */
const serialized = (state: ExecutorState, take: () => Promise<void>): Promise<void> => {
  const taken = state.submissions.then(take)
  state.submissions = taken.catch(() => undefined)
  return taken
}

const submitScheduledJob = async (state: ExecutorState, job: ScheduledJob): Promise<void> => {
  const { host, hostId, onReport } = state.options
  const id = await journalScheduledJob(job, {
    host,
    hostId,
    store: state.store,
    at: () => nextArrivalTime(state),
    onReport,
  })
  if (id !== null) state.queues.main.push(id)
}

const submit = async (state: ExecutorState, signed: SignedOrderText): Promise<void> => {
  const { options, store } = state
  const order = verifyOrder(signed, options.coordinatorKey())
  if (order === null) return options.onWarning("refused an order: its signature isn't valid")
  const id = { order: order.id, attempt: order.attempt }
  const existing = store.find(id)
  if (existing !== null && existing.corrupt !== null) return reportCorruptJournalAgain(state, existing)
  if (existing !== null && existing.state.at !== 'empty') return resumeKnownOrder(state, existing)
  try {
    await journalOrder(state, order, signed)
  } catch (error) {
    handleJournalFailure(state, id, error)
  }
}

/**
 * Handles a step order that was received before: reports its current state, and queues it if it hasn't
 * finished.
 */
const resumeKnownOrder = (state: ExecutorState, entry: JournaledAttempt): void => {
  state.options.onReport(finalReportOf(entry) ?? { ...entry.id, state: 'received' })
  if (isAttemptUnfinished(entry)) requeue(state, entry)
}

/**
 * Journals the order as either refused or received in a single record. With two records, a power cut between
 * them could turn a refused order into a received one.
 */
const journalOrder = async (state: ExecutorState, order: Order, signed: SignedOrderText): Promise<void> => {
  const { options, store } = state
  const id = { order: order.id, attempt: order.attempt }
  const accepted = await acceptOrder(order, options)
  if (accepted.ok) {
    store.append(id, [
      { type: 'RECEIVED', order: signed.order, signature: signed.signature, at: nextArrivalTime(state) },
    ])
    // Counted afterwards, because the coordinator takes an order that was counted twice for a sign that its
    // database was restored. One that isn't counted does no harm.
    await advanceJournalHead(options.host, signed.order).catch((error: unknown) =>
      options.onWarning(`couldn't count order ${order.id}: ${String(error)}`),
    )
    options.onReport({ ...id, state: 'received' })
    return queueOf(state, order).push(id)
  }
  const { code, message } = accepted
  if (code !== 'order.audience') store.append(id, [{ type: 'REFUSED', code, message }])
  options.onReport({ ...id, state: 'refused', code, message: message.slice(0, 2000) })
}

/**
 * Returns a time later than all earlier orders, even if the host's clock was set back, so that orders run in
 * arrival order.
 */
const nextArrivalTime = (state: ExecutorState): number =>
  Math.max(Date.now(), ...state.store.all().map((entry) => arrivalTimeOf(entry) + 1))

/**
 * Handles a failure to write a step to the journal. The step isn't started, the coordinator is told why, and
 * the connection stays open.
 */
const handleJournalFailure = (state: ExecutorState, id: AttemptId, error: unknown): void => {
  const message = errorMessageOf(error)
  state.options.onWarning(`couldn't take over ${attemptKey(id)}: ${message}`)
  const existing = state.store.find(id)
  if (existing !== null && existing.corrupt === null && existing.state.at !== 'empty')
    return resumeKnownOrder(state, existing)
  state.options.onReport({
    ...id,
    state: 'refused',
    code: codeOf(error, message),
    message: message.slice(0, 2000),
  })
}

const codeOf = (error: unknown, message: string): ErrorCode => {
  if (/ENOSPC|EDQUOT/.test(message)) return 'step.space'
  return error instanceof DroverError ? error.code : 'step.journal'
}

const reportCorruptJournalAgain = (state: ExecutorState, entry: JournaledAttempt): void => {
  state.corrupt.delete(attemptKey(entry.id))
  reportCorruptJournal(state, entry)
}
