import { DroverError, type ErrorCode, type Firing, type Order, type OrderReport } from '@drover/protocol'
import type { SignedOrderText } from '@drover/protocol/wire'
import type { Tried } from '../core/schedule/retry.ts'
import { acceptOrder, type AcceptOptions, readOrder } from './accept-order.ts'
import { type Carrier, carryOut, type CarryOptions, waitAfter } from './carry-out.ts'
import { arrival, byArrival, isOpen, keyOf } from './entry-order.ts'
import { takeFiring, triedOf } from './fire.ts'
import { advanceHead } from './journal-head.ts'
import type { AttemptId } from './journal.ts'
import { endReport, type Entry, openOrderBook, type OrderBook } from './order-book.ts'
import { type AttemptQueue, createQueue } from './queue.ts'
import { sweepUndo } from './sweep-undo.ts'

/** Dependencies for accepting and executing orders in the resident process. */
export type ExecutorOptions = AcceptOptions & CarryOptions

/**
 * Accepts orders, runs them one at a time in child processes, and keeps their results until they are
 * acknowledged.
 */
export type Executor = {
  /** Resumes the orders left by an earlier process, then handles new ones. */
  readonly start: () => void
  /** Accepts a signed order. On resolve it is durable in the journal, or permanently refused. */
  readonly submit: (signed: SignedOrderText) => Promise<void>
  /**
   * Accepts a job from the host's own schedule. On resolve it is durable in the journal; throws if it
   * couldn't be written.
   */
  readonly fire: (firing: Firing) => Promise<void>
  /** Returns the journaled attempts of a scheduled job, or null if there are none. */
  readonly tried: (firing: Firing) => Tried | null
  /** Records that the coordinator has stored this order's result. */
  readonly acknowledge: (ended: AttemptId) => void
  /** Reports of finished orders that haven't been acknowledged. */
  readonly pending: () => readonly OrderReport[]
  /** The number of queued or running orders. Every heartbeat calls this, so it reads no journal. */
  readonly open: () => number
  /** Stops polling. Running steps continue in their own units. */
  readonly stop: () => void
}

/**
 * The part of the executor that the coordinator session uses. Orders outlive sessions and the process itself.
 */
export type Orders = Omit<Executor, 'fire' | 'tried'>

const KEEP = 200

type Inner = {
  readonly options: ExecutorOptions
  readonly book: OrderBook
  readonly queue: AttemptQueue
  /** The promise chain that serializes submissions. */
  taking: Promise<void>
  /** Attempts with a corrupt journal. Each is reported once and never modified. */
  readonly broken: Set<string>
}

/** Creates the executor for a journal directory. Nothing runs until `start` is called. */
export const createExecutor = (options: ExecutorOptions): Executor => {
  let stopped = false
  const carrier: Carrier = {
    options,
    book: openOrderBook(options.dir, options.hook),
    isStopped: () => stopped,
  }
  const queue = createQueue({
    carryOut: (id) => carryOut(carrier, id),
    waitAfter: (id, about) => waitAfter(carrier, id, about),
  })
  const inner: Inner = { options, book: carrier.book, queue, taking: Promise.resolve(), broken: new Set() }
  return {
    start: () => {
      tidy(inner)
      sweepUndo(options.host, inner.book).catch((error: unknown) =>
        options.onTrouble(`couldn't remove what was kept for rollbacks: ${String(error)}`),
      )
      for (const entry of inner.book.all().toSorted(byArrival)) {
        if (entry.corrupt !== null) sayBroken(inner, entry)
        else if (isOpen(entry)) queue.push(entry.id)
      }
    },
    submit: (signed) => inTurn(inner, () => submit(inner, signed)),
    fire: (firing) => inTurn(inner, () => fire(inner, firing)),
    tried: (firing) => triedOf(inner.book, firing),
    acknowledge: ({ order, attempt }) => acknowledge(inner, { order, attempt }),
    pending: () =>
      inner.book
        .all()
        .flatMap((entry) =>
          entry.state.at === 'ended' && !entry.state.acknowledged ? [endReport(entry)] : [],
        )
        .filter((one) => one !== null),
    open: queue.size,
    stop: () => {
      stopped = true
      queue.stop()
    },
  }
}

const sayBroken = (inner: Inner, entry: Entry): void => {
  if (inner.broken.has(keyOf(entry.id))) return
  inner.broken.add(keyOf(entry.id))
  inner.options.onTrouble(entry.corrupt ?? '')
  inner.options.onReport({
    ...entry.id,
    state: 'failed',
    code: 'step.journal',
    message: (entry.corrupt ?? '').slice(0, 2000),
    evidence: '',
    undone: 'undo-failed',
    elapsedMs: 0,
  })
}

const acknowledge = (inner: Inner, id: AttemptId): void => {
  const entry = inner.book.find(id)
  if (entry?.state.at !== 'ended' || entry.state.acknowledged) return
  inner.book.append(id, [{ type: 'ACKED' }])
  tidy(inner)
}

/** A failure is only logged, because old journals cost disk space and nothing else. */
const tidy = (inner: Inner): void => {
  try {
    inner.book.compact(KEEP)
  } catch (error) {
    inner.options.onTrouble(`couldn't remove old journals: ${String(error)}`)
  }
}

/**
 * Runs submissions one at a time, because a closed session may still be submitting an order when the next
 * session delivers it again.
 */
const inTurn = (inner: Inner, take: () => Promise<void>): Promise<void> => {
  const taken = inner.taking.then(take)
  inner.taking = taken.catch(() => undefined)
  return taken
}

const fire = async (inner: Inner, firing: Firing): Promise<void> => {
  const { host, hostId, onReport } = inner.options
  const id = await takeFiring(firing, {
    host,
    hostId,
    book: inner.book,
    at: () => arrivalNow(inner),
    onReport,
  })
  if (id !== null) inner.queue.push(id)
}

const submit = async (inner: Inner, signed: SignedOrderText): Promise<void> => {
  const { options, book } = inner
  const order = readOrder(signed, options.coordinatorKey())
  if (order === null) return options.onTrouble("refused an order: its signature isn't valid")
  const id = { order: order.id, attempt: order.attempt }
  const known = book.find(id)
  if (known !== null && known.corrupt !== null) return sayAgainBroken(inner, known)
  if (known !== null && known.state.at !== 'empty') return goOn(inner, known)
  try {
    await takeOver(inner, order, signed)
  } catch (error) {
    notTaken(inner, id, error)
  }
}

/** Reports the state of an order that is already journaled, and queues it if it is still open. */
const goOn = (inner: Inner, entry: Entry): void => {
  inner.options.onReport(endReport(entry) ?? { ...entry.id, state: 'received' })
  if (isOpen(entry)) inner.queue.push(entry.id)
}

/**
 * Journals the order as either refused or received in a single record. With two records, a power cut between
 * them could turn a refused order into a received one.
 */
const takeOver = async (inner: Inner, order: Order, signed: SignedOrderText): Promise<void> => {
  const { options, book } = inner
  const id = { order: order.id, attempt: order.attempt }
  const accepted = await acceptOrder(order, options)
  if (accepted.ok) {
    await advanceHead(options.host, signed.order)
    book.append(id, [
      { type: 'RECEIVED', order: signed.order, signature: signed.signature, at: arrivalNow(inner) },
    ])
    options.onReport({ ...id, state: 'received' })
    return inner.queue.push(id)
  }
  const { code, message } = accepted
  if (code !== 'order.audience') book.append(id, [{ type: 'REFUSED', code, message }])
  options.onReport({ ...id, state: 'refused', code, message: message.slice(0, 2000) })
}

/**
 * Returns a time later than all earlier orders, even if the host's clock was set back, so that orders run in
 * arrival order.
 */
const arrivalNow = (inner: Inner): number =>
  Math.max(Date.now(), ...inner.book.all().map((entry) => arrival(entry) + 1))

/**
 * An order that couldn't be journaled is never started. The coordinator gets the reason, and the session
 * continues.
 */
const notTaken = (inner: Inner, id: AttemptId, error: unknown): void => {
  const message = error instanceof Error ? error.message : String(error)
  inner.options.onTrouble(`couldn't take over ${keyOf(id)}: ${message}`)
  const known = inner.book.find(id)
  if (known !== null && known.corrupt === null && known.state.at !== 'empty') return goOn(inner, known)
  inner.options.onReport({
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

const sayAgainBroken = (inner: Inner, entry: Entry): void => {
  inner.broken.delete(keyOf(entry.id))
  sayBroken(inner, entry)
}
