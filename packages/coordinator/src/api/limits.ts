import type { RateClass } from '@drover/protocol'
import type { Rate } from '@drover/protocol/wire'
import type { ConnectionLimits } from './connections.ts'

/** A budget, and what it is in words. */
export type Budget = Rate & { readonly says: string }

/** How much one person, or one address before it is known who asks, may ask for. */
export type ApiLimits = {
  readonly budgets: Readonly<Record<RateClass, Budget>>
  readonly connections: ConnectionLimits
  /** Open streams of events of one person. */
  readonly streams: number
  /** Tokens that are none, in a minute from one address, and for how many ms it is refused then. */
  readonly failedTokens: { readonly perMinute: number; readonly refusedMs: number }
}

/** The defaults. Files that hosts fetch have a budget for a whole site behind one address. */
export const API_LIMITS: ApiLimits = {
  budgets: {
    general: { perSecond: 5, burst: 300, says: 'the limit is 300 requests a minute' },
    download: { perSecond: 50, burst: 3000, says: 'the limit is 3000 files a minute for one address' },
    plan: { perSecond: 1 / 2, burst: 30, says: 'the limit is 30 plans a minute' },
    apply: { perSecond: 1 / 2, burst: 30, says: 'the limit is 30 approvals a minute' },
    kubeconfig: { perSecond: 10 / 3600, burst: 10, says: 'the limit is 10 kubeconfigs an hour' },
    copy: {
      perSecond: 1 / 2,
      burst: 60,
      says: 'the limit is 30 requests about snapshot copies a minute',
    },
    'sign-in': { perSecond: 5 / 60, burst: 5, says: 'the limit is 5 sign-ins a minute for one address' },
    'join-token': { perSecond: 60 / 3600, burst: 60, says: 'the limit is 60 install lines an hour' },
  },
  connections: { perAddress: 1_024, all: 4_096 },
  streams: 10,
  failedTokens: { perMinute: 20, refusedMs: 900_000 },
}
