import { setImmediate } from 'node:timers/promises'

/** How long to work before yielding to the event loop. Each yield also delays the caller. */
const BREATH = 12

/**
 * Maps the items in order, yielding to the event loop periodically so that a long list doesn't block other
 * work.
 */
export const inPieces = async <T, R>(items: Iterable<T>, make: (item: T) => R): Promise<R[]> => {
  const made: R[] = []
  let began = performance.now()
  for (const item of items) {
    made.push(make(item))
    if (performance.now() - began < BREATH) continue
    await setImmediate()
    began = performance.now()
  }
  return made
}
