/** Runs work from many sessions together in batches. */
export type Batcher = { add: (work: () => void) => void }

/**
 * A batch pauses for `PAUSE_MS` after running for `MAX_BUSY_MS`, so that it never blocks API requests for
 * long.
 */
const [MAX_BUSY_MS, PAUSE_MS] = [10, 10]

/**
 * Creates a batcher. A batch starts `everyMs` after its first work item is added, and no timer runs while
 * there is no work.
 */
export const createBatcher = (everyMs: number): Batcher => {
  let waiting: (() => void)[] = []
  const run = (): void => {
    const began = performance.now()
    let count = 0
    for (const work of waiting) {
      work()
      count += 1
      if (performance.now() - began > MAX_BUSY_MS) break
    }
    waiting = waiting.slice(count)
    if (waiting.length > 0) setTimeout(run, PAUSE_MS).unref()
  }
  return {
    add: (work) => {
      if (waiting.length === 0) setTimeout(run, everyMs).unref()
      waiting.push(work)
    },
  }
}
