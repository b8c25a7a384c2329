import { AsyncLocalStorage } from 'node:async_hooks'
import { setImmediate } from 'node:timers/promises'

/**
 * Runs work under the global lock, so that no other state change happens between its reads and its commit.
 */
export type Turn = <T>(work: () => Promise<T>) => Promise<T>

/**
 * After this long, the lock yields to the event loop so that other work, such as read-only requests, can run.
 */
const BREATH = 5

/**
 * Creates a first-in, first-out lock. It isn't reentrant: acquiring it while holding it throws, because that
 * would deadlock.
 */
export const createTurn = (): Turn => {
  const inside = new AsyncLocalStorage<{ isOver: boolean }>()
  let last: Promise<unknown> = Promise.resolve()
  let breathed = performance.now()
  const breathe = async (): Promise<void> => {
    if (performance.now() - breathed < BREATH) return
    await setImmediate()
    breathed = performance.now()
  }
  return async (work) => {
    if (inside.getStore()?.isOver === false) throw new Error('a turn inside a turn would wait for itself')
    const turn = { isOver: false }
    const mine = last
      .then(breathe)
      .then(() => inside.run(turn, work))
      .finally(() => {
        turn.isOver = true
      })
    last = mine.catch(() => undefined)
    return mine
  }
}
