import type { FastifyReply, FastifyRequest } from 'fastify'
import type { RateLimitClass, Route } from '@drover/protocol'
import { createTokenBucket, type TokenBucket } from '@drover/protocol/wire'
import type { Context } from '../../fleet/context.ts'
import { type ApiLimits, type RateLimit, RateLimitError } from './limits.ts'
import type { Api } from '../types.ts'

/** Tracks each caller's remaining budget for one rate limit. Times are in ms on the `now` clock. */
type RateLimiter = {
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

/** Counts a request against the caller's rate limits before its body is read. Throws if a limit is exceeded. */
export type ChargeRateLimit = (request: FastifyRequest, reply: FastifyReply, caller: string) => void

const STREAM_WAIT_MS = 30_000

const bucketKeyOf = ({ perCluster }: RateLimit, { params }: FastifyRequest, caller: string): string =>
  perCluster === true ? `${caller} ${(params as { readonly name: string }).name}` : caller

/**
 * Applies rate limits. A request counts against the general limit and its route's own limit, if any.
 * Downloads count only against the download limit. A failed request is refunded to its route's limit, unless
 * it is a sign-in.
 */
export const useRateLimits = (
  app: Api,
  { now }: Pick<Context, 'now'>,
  limits: ApiLimits,
): ChargeRateLimit => {
  const limiters = new Map<RateLimitClass, RateLimiter>(
    (Object.keys(limits.budgets) as RateLimitClass[]).map((each) => [
      each,
      createRateLimiter(limits.budgets[each], now),
    ]),
  )
  const streams = createStreamCounter(limits.streams)
  app.decorateRequest('spent', null)
  app.addHook('onResponse', async (request, reply) => {
    const { spent } = request
    if (spent !== null && spent.rate !== 'sign-in' && reply.statusCode >= 400)
      limiters.get(spent.rate)?.refund(spent.who)
  })
  return (request, reply, caller) => {
    const { rate = 'general', gives }: Partial<Route> = request.routeOptions.config.route ?? {}
    if (rate !== 'download') limiters.get('general')?.take(caller)
    if (rate !== 'general') {
      const who = bucketKeyOf(limits.budgets[rate], request, caller)
      limiters.get(rate)?.take(who)
      request.spent = { rate, who }
    }
    if (gives === 'events') streams.open(request.principal.session?.cookie ?? caller, reply)
  }
}

/** Counts the open event streams of each user or web session. */
const createStreamCounter = (
  max: number,
): { readonly open: (caller: string, reply: FastifyReply) => void } => {
  const counts = new Map<string, number>()
  const add = (caller: string, change: 1 | -1): void => {
    const next = (counts.get(caller) ?? 0) + change
    if (next > 0) counts.set(caller, next)
    else counts.delete(caller)
  }
  return {
    open: (caller, { raw }) => {
      if ((counts.get(caller) ?? 0) >= max)
        throw new RateLimitError(`the limit is ${String(max)} open event streams per user`, STREAM_WAIT_MS)
      if (raw.destroyed) return
      add(caller, 1)
      raw.once('close', () => add(caller, -1))
    },
  }
}
