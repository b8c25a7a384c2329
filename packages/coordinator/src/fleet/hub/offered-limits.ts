import { type AcceptMessage, MESSAGE_BODY_LIMITS } from '@drover/protocol/wire'
import type { HubLimits } from './policy.ts'

/** Heartbeats and their acknowledgements are most of a large fleet's frames, and each has a signature. */
const SLOW_HEARTBEAT_FROM_SESSIONS = 1_000

/** Returns the limits that ACCEPT announces to a host while `sessions` others are connected. */
export const offeredLimits = (policy: HubLimits, sessions: number): AcceptMessage['limits'] => {
  const factor = sessions < SLOW_HEARTBEAT_FROM_SESSIONS ? 1 : 2
  return {
    heartbeatMs: policy.times.heartbeat * factor,
    deadMs: policy.times.dead * factor,
    controlBody: MESSAGE_BODY_LIMITS.control,
    inventoryEveryMs: Math.ceil(1000 / policy.perNode.inventory.perSecond),
  }
}
