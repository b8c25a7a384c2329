import { createTokenBucket } from '@drover/protocol/wire'
import type { HubLimits } from './policy.ts'

/** The rate limits of one host's session. Times are in ms on a monotonic clock. */
export type HostRateLimits = {
  takeFrame: (now: number) => boolean
  /** Decides whether to accept a message, drop it (logs only), or close the session. */
  takeMessage: (t: string, bytes: number, now: number) => 'take' | 'drop' | 'close'
  /**
   * Records a message sent to the host. If it requests an inventory, the reply doesn't count against the rate
   * limit.
   */
  noteSent: (t: string, now: number) => void
  droppedLogs: () => number
}

export const createHostRateLimits = (policy: HubLimits): HostRateLimits => {
  const frames = createTokenBucket(policy.perNode.frames)
  const logBytes = createTokenBucket(policy.perNode.logBytes)
  const inventory = createTokenBucket(policy.perNode.inventory)
  let dropped = 0
  return {
    takeFrame: (now) => frames.take(now),
    takeMessage: (t, bytes, now) => {
      const kind = policy.classes[t] ?? 'control'
      if (kind === 'inventory') return inventory.take(now) ? 'take' : 'close'
      if (kind !== 'log' || logBytes.take(now, bytes)) return 'take'
      dropped += 1
      return 'drop'
    },
    noteSent: (t, now) => {
      if (policy.inventoryRequestTypes.has(t)) inventory.refund(now)
    },
    droppedLogs: () => dropped,
  }
}
