import { until } from '../until.ts'

/** Enough for a ready pod to get requests on a busy machine, and too little to hide a late recovery. */
const GRACE_MS = 30_000

/** Looks for problems until there are none. Returns those that remain after the grace period. */
export const afterGrace = (find: () => Promise<readonly string[]>): Promise<readonly string[]> => {
  const deadline = performance.now() + GRACE_MS
  const poll = async (): Promise<readonly string[] | null> => {
    const isLast = performance.now() > deadline
    const problems = await find()
    return isLast || problems.length === 0 ? problems : null
  }
  return until('the grace period to end', poll, { limitMs: Infinity, everyMs: 1000 })
}
