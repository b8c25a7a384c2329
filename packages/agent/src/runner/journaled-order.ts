import { DroverError, type TypedOrder, toTypedOrder } from '@drover/protocol'
import type { JournalRecord } from '../core/journal-record.ts'
import { orderFromJobRecord } from '../core/schedule/job-order.ts'
import { type CoordinatorSigningKeys, verifyOrder } from './accept-order.ts'
import type { AttemptId } from './journal.ts'

/**
 * Returns the typed order in a journal's first record: either an order from the coordinator, whose signature
 * is verified again, or a job from this host's own schedule. Throws DroverError if it is neither.
 */
export const readJournaledOrder = (
  id: AttemptId,
  first: JournalRecord | undefined,
  keys: CoordinatorSigningKeys,
): TypedOrder => {
  if (first?.type === 'FIRED') {
    const fired = orderFromJobRecord(id.order, first, id.attempt)
    if (fired === null)
      throw new DroverError('order.kind', `a schedule can't run ${first.kind} with these parameters`)
    return fired
  }
  if (first?.type !== 'RECEIVED')
    throw new DroverError('step.journal', `the journal of ${id.order} doesn't start with an order`)
  const order = verifyOrder(first, keys)
  if (order === null)
    throw new DroverError('order.signature', "the signature of the order in the journal isn't valid")
  const typed = toTypedOrder(order)
  if (typed === null)
    throw new DroverError('order.kind', `this version doesn't know ${order.kind} with these parameters`)
  return typed
}
