import { createTokenBucket, type TokenBucket } from '@drover/protocol/wire'
import type { Budget } from './limits.ts'
import { RateError } from './rate-error.ts'

/** Tracks each caller's remaining budget for one rate limit. Times are in ms on the `now` clock. */
export type Budgets = {
  /** Consumes one request. Throws a RateError with the wait time if the budget is used up. */
  readonly take: (who: string) => void
  /** Refunds one request, because it failed. */
  readonly give: (who: string) => void
}

const REMEMBERED = 10_000

/**
 * Creates a rate limiter with an in-memory token bucket per caller. When there are too many, full buckets are
 * evicted first, then the least recently used.
 */
export const createBudgets = (budget: Budget, now: () => number): Budgets => {
  const buckets = new Map<string, TokenBucket>()
  const bucketOf = (who: string): TokenBucket => {
    const bucket = buckets.get(who) ?? createTokenBucket(budget)
    buckets.delete(who)
    if (buckets.size >= REMEMBERED) forget(buckets, now())
    buckets.set(who, bucket)
    return bucket
  }
  return {
    take: (who) => {
      const bucket = bucketOf(who)
      if (!bucket.take(now())) throw new RateError(budget.says, bucket.wait(now()))
    },
    give: (who) => buckets.get(who)?.give(now()),
  }
}

/**
 * Evicts many buckets in one pass, so that a flood of new addresses doesn't cause a full scan per request.
 */
const forget = (buckets: Map<string, TokenBucket>, now: number): void => {
  for (const [who, bucket] of buckets) if (bucket.isFull(now)) buckets.delete(who)
  for (const who of buckets.keys()) {
    if (buckets.size <= REMEMBERED / 2) return
    buckets.delete(who)
  }
}
