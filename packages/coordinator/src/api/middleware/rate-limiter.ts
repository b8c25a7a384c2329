import { createTokenBucket, type TokenBucket } from '@drover/protocol/wire'
import type { RateLimit } from './limits.ts'
import { RateLimitError } from './rate-error.ts'

/** Tracks each caller's remaining budget for one rate limit. Times are in ms on the `now` clock. */
export type RateLimiter = {
  /** Counts one request. Throws an error with the wait time if the caller's budget is used up. */
  readonly take: (caller: string) => void
  /** Refunds one request, because it failed. */
  readonly refund: (caller: string) => void
}

const MAX_TRACKED_CALLERS = 10_000

/**
 * Creates a rate limiter with an in-memory token bucket per caller. When there are too many, full buckets are
 * evicted first, then the least recently used.
 */
export const createRateLimiter = (budget: RateLimit, now: () => number): RateLimiter => {
  const buckets = new Map<string, TokenBucket>()
  const bucketOf = (caller: string): TokenBucket => {
    const bucket = buckets.get(caller) ?? createTokenBucket(budget)
    buckets.delete(caller)
    if (buckets.size >= MAX_TRACKED_CALLERS) evictBuckets(buckets, now())
    buckets.set(caller, bucket)
    return bucket
  }
  return {
    take: (caller) => {
      const bucket = bucketOf(caller)
      if (!bucket.take(now())) throw new RateLimitError(budget.description, bucket.wait(now()))
    },
    refund: (caller) => buckets.get(caller)?.refund(now()),
  }
}

/** Evicts many buckets in one pass, so that a flood of new addresses doesn't cause a full scan per request. */
const evictBuckets = (buckets: Map<string, TokenBucket>, now: number): void => {
  for (const [caller, bucket] of buckets) if (bucket.isFull(now)) buckets.delete(caller)
  for (const caller of buckets.keys()) {
    if (buckets.size <= MAX_TRACKED_CALLERS / 2) return
    buckets.delete(caller)
  }
}
