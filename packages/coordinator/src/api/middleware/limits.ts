import { DroverError, type RateLimitClass } from '@drover/protocol'
import type { TokenBucketRate } from '@drover/protocol/wire'
import type { ConnectionLimits } from './connection-limits.ts'

/** A rate limit, with the description used in its error message. */
export type RateLimit = TokenBucketRate & { readonly description: string; readonly perCluster?: true }

/** The API's limits. They apply per user, or per address before the caller is authenticated. */
export type ApiLimits = {
  readonly budgets: Readonly<Record<RateLimitClass, RateLimit>>
  readonly connections: ConnectionLimits
  /** The maximum number of open event streams per user. */
  readonly streams: number
  /** How many invalid tokens an address may send per minute, and how long it is then blocked. */
  readonly failedTokens: { readonly perMinute: number; readonly refusedMs: number }
}

/** The default limits. The download limit is high enough for a whole fleet behind one IP address. */
export const API_LIMITS: ApiLimits = {
  budgets: {
    general: { perSecond: 5, burst: 300, description: 'the limit is 300 requests a minute' },
    download: { perSecond: 50, burst: 3000, description: 'the limit is 3000 files a minute for one address' },
    plan: { perSecond: 1 / 2, burst: 30, description: 'the limit is 30 plans a minute' },
    apply: { perSecond: 1 / 2, burst: 30, description: 'the limit is 30 approvals a minute' },
    kubeconfig: {
      perSecond: 10 / 3600,
      burst: 10,
      perCluster: true,
      description: 'the limit is 10 kubeconfigs an hour for each cluster',
    },
    'personal-kubeconfig': {
      perSecond: 60 / 3600,
      burst: 60,
      perCluster: true,
      description: 'the limit is 60 personal kubeconfigs an hour for each cluster',
    },
    copy: {
      perSecond: 1 / 2,
      burst: 60,
      description: 'the limit is 30 backup transfer requests a minute',
    },
    'sign-in': {
      perSecond: 5 / 60,
      burst: 5,
      description: 'the limit is 5 sign-ins a minute for one address',
    },
    'join-token': { perSecond: 60 / 3600, burst: 60, description: 'the limit is 60 join commands an hour' },
  },
  connections: { perAddress: 1_024, all: 4_096 },
  streams: 10,
  failedTokens: { perMinute: 20, refusedMs: 900_000 },
}

/** Thrown when a rate limit is exceeded. */
export class RateLimitError extends DroverError {
  /** The value of the Retry-After header: whole seconds, at least 1. */
  readonly retryAfter: number
  /** `message` names the limit, and `waitMs` is the time until the client may retry. */
  constructor(message: string, waitMs: number) {
    super('request.rate', message)
    this.retryAfter = Math.max(1, Math.ceil(Math.min(waitMs, 86_400_000) / 1000))
  }
}
