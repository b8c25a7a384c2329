import { setImmediate } from 'node:timers/promises'

/** How long to work before yielding to the event loop. Each yield also delays the caller. */
const YIELD_INTERVAL_MS = 12

/** Returns a function for a long loop to await in each pass. It yields to the event loop periodically. */
export const createYielder = (): (() => Promise<void> | undefined) => {
  let began = performance.now()
  const pause = async (): Promise<void> => {
    await setImmediate()
    began = performance.now()
  }
  return () => (performance.now() - began < YIELD_INTERVAL_MS ? undefined : pause())
}

/**
 * Maps the items in order, yielding to the event loop periodically so that a long list doesn't block other
 * work.
 */
export const mapYielding = async <T, R>(items: Iterable<T>, transform: (item: T) => R): Promise<R[]> => {
  const results: R[] = []
  const yieldIfDue = createYielder()
  for (const item of items) {
    results.push(transform(item))
    const pause = yieldIfDue()
    if (pause !== undefined) await pause
  }
  return results
}
