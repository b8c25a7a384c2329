import {
  DroverError,
  type ErrorCode,
  errorMessageOf,
  isStepKind,
  NO_CLUSTER,
  type Order,
  type ScheduledJob,
  type StepDefinition,
  type StepQueue,
  STEPS,
} from '@drover/protocol'
import type { SignedOrderText } from '@drover/protocol/wire'
import { acceptOrder, type AcceptOrderOptions, verifyOrder } from './accept-order.ts'
import type { SupervisorOptions } from './supervise-attempt.ts'
import {
  arrivalTimeOf,
  attemptKey,
  finalReportOf,
  isAttemptUnfinished,
  type JournaledAttempt,
  type JournalStore,
} from './journal-store.ts'
import { journalScheduledJob } from './scheduled-jobs.ts'
import { advanceJournalHead } from './journal-head.ts'
import type { AttemptId } from './journal.ts'
import type { AttemptQueue } from './queue.ts'

/** What the agent process needs to accept steps from the coordinator and run them. */
export type ExecutorOptions = AcceptOrderOptions & SupervisorOptions

export type ExecutorState = {
  readonly options: ExecutorOptions
  readonly store: JournalStore
  readonly queues: Readonly<Record<StepQueue, AttemptQueue>>
  /** The promise chain that serializes submissions. */
  submissions: Promise<void>
  /** Attempts with a corrupt journal. Each is reported once and never modified. */
  readonly corrupt: Set<string>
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

/**
 * Queues an attempt unless any queue already has it. All queues are checked, because the queue chosen for an
 * uncordon can change between deliveries.
 */
export const requeue = (state: ExecutorState, entry: JournaledAttempt): void => {
  if (!Object.values(state.queues).some((queue) => queue.has(entry.id)))
    queueOf(state, orderOf(state, entry)).push(entry.id)
}

export const reportCorruptJournal = (state: ExecutorState, entry: JournaledAttempt): void => {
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

/**
 * Runs submissions one at a time, because a closed session may still be submitting an order when the next
 * session delivers it again.
 */
export const serialized = (state: ExecutorState, take: () => Promise<void>): Promise<void> => {
  const taken = state.submissions.then(take)
  state.submissions = taken.catch(() => undefined)
  return taken
}

export const submitScheduledJob = async (state: ExecutorState, job: ScheduledJob): Promise<void> => {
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

export const submit = async (state: ExecutorState, signed: SignedOrderText): Promise<void> => {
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
    // Count the order only after journaling it, because the coordinator takes a double count as a sign that
    // its database was restored. An uncounted order does no harm.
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
