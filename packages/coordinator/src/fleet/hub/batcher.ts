/** Runs work from many sessions together in batches. */
export type Batcher = { add: (work: () => void) => void }

/**
 * A batch pauses for `PAUSE_MS` after running for `MAX_BUSY_MS`, so that it never blocks API requests for
 * long.
 */
const MAX_BUSY_MS = 10
const PAUSE_MS = 10
/**
 * Work that is this late runs in longer stretches without a pause. Otherwise a coordinator that is short of
 * CPU leaves heartbeats unanswered, and the hosts' reconnections add to its load.
 */
const CATCH_UP = { afterMs: 3_000, maxBusyMs: 200 } as const

/**
 * Creates a batcher. A batch starts `everyMs` after its first work item is added, and no timer runs while
 * there is no work.
 */
export const createBatcher = (everyMs: number): Batcher => {
  let waiting: { readonly work: () => void; readonly since: number }[] = []
  const run = (): void => {
    const began = performance.now()
    const isLate = began - (waiting[0]?.since ?? began) > everyMs + CATCH_UP.afterMs
    let count = 0
    for (const { work } of waiting) {
      work()
      count += 1
      if (performance.now() - began > (isLate ? CATCH_UP.maxBusyMs : MAX_BUSY_MS)) break
    }
    waiting = waiting.slice(count)
    if (waiting.length > 0) setTimeout(run, isLate ? 0 : PAUSE_MS).unref()
  }
  return {
    add: (work) => {
      if (waiting.length === 0) setTimeout(run, everyMs).unref()
      waiting.push({ work, since: performance.now() })
    },
  }
}
