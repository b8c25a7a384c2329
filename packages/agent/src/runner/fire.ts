import {
  type Datastore,
  DroverError,
  type Firing,
  firingId,
  type HostId,
  type OrderReport,
} from '@drover/protocol'
import { fire, firedOrder } from '../core/schedule/firing-order.ts'
import { MOST_TRIES, type Tried } from '../core/schedule/retry.ts'
import type { HostWriter } from '../host/host.ts'
import { DATASTORE } from '../host/read/datastore.ts'
import { readClaim } from '../host/read/k3s-marks.ts'
import { readDenial } from './gate.ts'
import type { AttemptId } from './journal.ts'
import type { Entry, OrderBook } from './order-book.ts'

/** Dependencies for journaling a scheduled job. `at` returns its arrival time in ms. */
export type FireOptions = {
  readonly host: HostWriter
  readonly hostId: HostId
  readonly book: OrderBook
  readonly at: () => number
  readonly onReport: (report: OrderReport) => void
}

/**
 * Failed jobs are retried. A job that succeeded or has an unreadable journal is not, nor is a refused
 * snapshot, because the refusal was deliberate.
 */
const MOST_ATTEMPTS: Readonly<Record<Firing['what'], number>> = { sched: MOST_TRIES, prune: 99, tidy: 1 }

const hasFailed = ({ state }: Entry): boolean => state.at === 'ended' && state.end.type === 'FAILED'

/** True if the attempt has no journal records, not even a refusal. */
const isFree = (known: Entry | null): boolean =>
  known === null || (known.corrupt === null && known.state.at === 'empty')

const freeAttempt = (book: OrderBook, firing: Firing, order: AttemptId['order']): AttemptId | null => {
  for (let attempt = 1; attempt <= MOST_ATTEMPTS[firing.what]; attempt += 1) {
    const known = book.find({ order, attempt })
    if (known === null || isFree(known)) return { order, attempt }
    const isRefused = known.state.at === 'ended' && known.state.end.type === 'REFUSED'
    if (!hasFailed(known) && !(isRefused && firing.what === 'prune')) return null
  }
  return null
}

/** Returns the journaled attempts of a scheduled job, or null if there are none. */
export const triedOf = (book: OrderBook, firing: Firing): Tried | null => {
  const order = firingId(firing)
  let last: Entry | null = null
  for (let attempt = 1; attempt <= MOST_ATTEMPTS[firing.what]; attempt += 1) {
    const known = book.find({ order, attempt })
    if (known === null || isFree(known)) break
    last = known
  }
  return last === null ? null : { attempts: last.id.attempt, failed: hasFailed(last) }
}

/** Detected from disk, because the cluster may have migrated to etcd since its schedules were set. */
const datastoreOn = async (host: HostWriter): Promise<Datastore> =>
  (await host.files.has(DATASTORE.member)) ? 'etcd' : 'sqlite'

/**
 * Journals a scheduled job like an order from the coordinator, but unsigned, since only this process calls it
 * and network input never gets here. Policy and VETO apply as for any order. Returns the attempt to execute,
 * or null if the job is already journaled or was refused.
 */
export const takeFiring = async (firing: Firing, options: FireOptions): Promise<AttemptId | null> => {
  const { host, hostId, book, onReport } = options
  const claim = await readClaim(host)
  if (claim === null || claim === 'damaged')
    throw new DroverError('order.claim', `claim.json is ${claim ?? 'missing'}`)
  const { id: order, record } = fire(firing, {
    claim,
    datastore: await datastoreOn(host),
    host: hostId,
    at: options.at(),
  })
  const id = freeAttempt(book, firing, order)
  if (id === null) return null
  const typed = firedOrder(order, record, id.attempt)
  if (typed === null) throw new DroverError('order.kind', `a schedule can't run ${order}`)
  const denial = await readDenial(host, typed)
  if (denial === null) {
    book.append(id, [record])
    return id
  }
  book.append(id, [{ type: 'REFUSED', ...denial }])
  onReport({ ...id, state: 'refused', code: denial.code, message: denial.message.slice(0, 2000) })
  return null
}
