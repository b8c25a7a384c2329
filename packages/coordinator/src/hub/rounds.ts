/** Runs work from many sessions together in batches. */
export type Rounds = { add: (work: () => void) => void }

/**
 * A batch yields for `PAUSE_MS` after running for `MAX_BUSY_MS`, so that it delays a request only briefly.
 */
const [BUSY, PAUSE] = [5, 20]

/**
 * Creates a batcher. A batch starts `everyMs` after its first work item is added, and no timer runs while
 * there is no work.
 */
export const createRounds = (everyMs: number): Rounds => {
  let waiting: (() => void)[] = []
  const run = (): void => {
    const began = performance.now()
    let count = 0
    for (const work of waiting) {
      work()
      count += 1
      if (performance.now() - began > BUSY) break
    }
    waiting = waiting.slice(count)
    if (waiting.length > 0) setTimeout(run, PAUSE).unref()
  }
  return {
    add: (work) => {
      if (waiting.length === 0) setTimeout(run, everyMs).unref()
      waiting.push(work)
    },
  }
}
