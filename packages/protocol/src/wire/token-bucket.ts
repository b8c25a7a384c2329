/** A token bucket's refill rate and capacity. */
export type TokenBucketRate = { perSecond: number; burst: number }

/** A token bucket; times are milliseconds of a monotonic clock. */
export type TokenBucket = {
  /** Takes `cost` tokens if they are available. Otherwise takes nothing and returns false. */
  take: (now: number, cost?: number) => boolean
  /**
   * Adds one token, up to the capacity, so that a reply that was asked for doesn't count against the sender's
   * rate limit.
   */
  refund: (now: number) => void
  /** Returns true if the bucket is full. A full bucket equals a new one, so the caller can discard it. */
  isFull: (now: number) => boolean
  /**
   * Returns the ms until a token is available: 0 if one is available now, and Infinity if the bucket never
   * refills.
   */
  wait: (now: number) => number
}

/** A bucket that starts full. */
export const createTokenBucket = (rate: TokenBucketRate): TokenBucket => {
  let level = rate.burst
  let at: number | null = null
  const refill = (now: number): void => {
    level = Math.min(rate.burst, level + (Math.max(0, now - (at ?? now)) * rate.perSecond) / 1000)
    at = now
  }
  return {
    take: (now, cost = 1) => {
      refill(now)
      if (level < cost) return false
      level -= cost
      return true
    },
    refund: (now) => {
      refill(now)
      level = Math.min(rate.burst, level + 1)
    },
    isFull: (now) => {
      refill(now)
      return level >= rate.burst
    },
    wait: (now) => {
      refill(now)
      return level >= 1 ? 0 : ((1 - level) * 1000) / rate.perSecond
    },
  }
}
