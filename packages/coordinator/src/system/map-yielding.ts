import { setImmediate } from 'node:timers/promises'

/** How long to work before yielding to the event loop. Each yield also delays the caller. */
const YIELD_INTERVAL_MS = 12

/**
 * Maps the items in order, yielding to the event loop periodically so that a long list doesn't block other
 * work.
 */
export const mapYielding = async <T, R>(items: Iterable<T>, transform: (item: T) => R): Promise<R[]> => {
  const results: R[] = []
  let began = performance.now()
  for (const item of items) {
    results.push(transform(item))
    if (performance.now() - began < YIELD_INTERVAL_MS) continue
    await setImmediate()
    began = performance.now()
  }
  return results
}
