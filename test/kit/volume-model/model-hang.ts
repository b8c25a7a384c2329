import { observeWork, startWork } from '../../../packages/coordinator/src/core/volumes/work-age.ts'
import { BrokenPromise } from './promises.ts'

const MINUTE_MS = 60_000

/** Watches work that makes no progress, as the volume task does, and returns after how long it is ended. */
export const hangUntilEnded = (now: number, isWorkloadStopped: boolean): number => {
  let age = { ...startWork(now), stop: isWorkloadStopped ? { at: now, limitMs: 30 * MINUTE_MS } : null }
  const promisedMs = (isWorkloadStopped ? 10 : 30) * MINUTE_MS
  for (let ms = 0; ms <= promisedMs + MINUTE_MS; ms += MINUTE_MS) {
    const seen = observeWork(age, '', now + ms)
    if (seen.limit !== null) return ms
    age = seen.age
  }
  throw new BrokenPromise(isWorkloadStopped ? 'a workload stays stopped' : 'work that hangs is never ended')
}
