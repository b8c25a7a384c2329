import { AsyncLocalStorage } from 'node:async_hooks'
import { setImmediate } from 'node:timers/promises'

/** Runs work under the global lock, so that no other state change happens between its reads and its commit. */
export type Lock = <T>(work: () => Promise<T>) => Promise<T>

/**
 * Runs a function outside the lock's async context. Background work that is started under the lock needs this
 * in order to queue for the lock itself.
 */
export const outsideLock = AsyncLocalStorage.snapshot()

/** After this long, the lock yields to the event loop so that other work, such as read-only requests, can run. */
const YIELD_INTERVAL_MS = 5

/**
 * Creates a first-in, first-out lock. It isn't reentrant: acquiring it while holding it throws, because that
 * would deadlock.
 */
export const createLock = (): Lock => {
  const inside = new AsyncLocalStorage<{ isOver: boolean }>()
  let last: Promise<unknown> = Promise.resolve()
  let lastYieldAt = performance.now()
  const yieldIfDue = async (): Promise<void> => {
    if (performance.now() - lastYieldAt < YIELD_INTERVAL_MS) return
    await setImmediate()
    lastYieldAt = performance.now()
  }
  return async (work) => {
    if (inside.getStore()?.isOver === false)
      throw new Error('taking the lock while holding it would deadlock')
    const turn = { isOver: false }
    const result = last
      .then(yieldIfDue)
      .then(() => inside.run(turn, work))
      .finally(() => {
        turn.isOver = true
      })
    last = result.catch(() => undefined)
    return result
  }
}
