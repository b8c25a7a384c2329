/** A token bucket's refill rate and capacity. */
export type Rate = { perSecond: number; burst: number }

/** A token bucket; times are milliseconds of a monotonic clock. */
export type TokenBucket = {
  /** Takes `cost` tokens if they are available. Otherwise takes nothing and returns false. */
  take: (now: number, cost?: number) => boolean
  /** Adds one token, up to the capacity, to allow for a requested message on top of the normal rate. */
  refund: (now: number) => void
  /** A full bucket can be discarded without changing behaviour. */
  isFull: (now: number) => boolean
  /**
   * Returns the ms until a token is available: 0 if one is available now, and Infinity if the bucket never
   * refills.
   */
  wait: (now: number) => number
}

/** A bucket that starts full. */
export const createTokenBucket = (rate: Rate): TokenBucket => {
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
