import type { AttemptId } from './journal.ts'
import type { JournaledAttempt } from './journal-store.ts'

/** A unique string key for one attempt at a step: the order's id and the attempt number. */
export const attemptKey = (id: AttemptId): string => `${id.order}-${String(id.attempt)}`

/** When the order arrived, in ms by the host's clock, or 0 if unknown. */
export const arrivalTimeOf = ({ records: [first] }: JournaledAttempt): number =>
  first?.type === 'RECEIVED' || first?.type === 'FIRED' ? first.at : 0

/** Sorts by arrival time, which is also the order of execution. */
export const byArrival = (a: JournaledAttempt, b: JournaledAttempt): number =>
  arrivalTimeOf(a) - arrivalTimeOf(b)

/** True if the order is in the journal and has no result yet. */
export const isAttemptUnfinished = (entry: JournaledAttempt): boolean =>
  entry.corrupt === null && entry.state.at !== 'ended' && entry.state.at !== 'empty'
