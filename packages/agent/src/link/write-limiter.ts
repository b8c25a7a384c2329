import { createTokenBucket, type TokenBucketRate } from '@drover/protocol/wire'

/** Runs writes in order, within the coordinator's per-host rate limit. */
export type WriteLimiter = { add: (write: () => void, dropped: () => void) => void; stop: () => void }

/** A little below the coordinator's rate limit, so that sending a backlog doesn't get the agent disconnected. */
const WRITE_RATE: TokenBucketRate = { perSecond: 40, burst: 120 }

/**
 * Creates a write limiter; `monotonic` returns milliseconds. Once it is stopped, both queued and later writes
 * are dropped.
 */
export const createWriteLimiter = (monotonic: () => number): WriteLimiter => {
  const bucket = createTokenBucket(WRITE_RATE)
  const waiting: { write: () => void; dropped: () => void }[] = []
  let isStopped = false
  let timer: NodeJS.Timeout | undefined
  const drain = (): void => {
    timer = undefined
    while (waiting.length > 0 && bucket.take(monotonic())) waiting.shift()?.write()
    if (waiting.length > 0) timer = setTimeout(drain, 1000 / WRITE_RATE.perSecond)
  }
  return {
    add: (write, dropped) => {
      if (isStopped) return dropped()
      waiting.push({ write, dropped })
      if (timer === undefined) drain()
    },
    stop: () => {
      isStopped = true
      clearTimeout(timer)
      for (const { dropped } of waiting.splice(0)) dropped()
    },
  }
}
