import { type AcceptMessage, SESSION_TIMEOUTS_MS } from '@drover/protocol/wire'
import type { LinkTimeouts } from './types.ts'

type SessionTimes = Pick<LinkTimeouts, 'heartbeat' | 'dead'>

/**
 * A coordinator with many hosts asks for fewer heartbeats. Its acknowledgements then come as rarely, so the
 * time limit grows too. Both at most double, whatever it asks for.
 */
export const sessionTimesOf = (
  { heartbeat, dead }: SessionTimes,
  { heartbeatMs }: Pick<AcceptMessage['limits'], 'heartbeatMs'>,
): SessionTimes => {
  const factor = Math.min(2, Math.max(1, heartbeatMs / SESSION_TIMEOUTS_MS.heartbeat))
  return { heartbeat: heartbeat * factor, dead: dead * factor }
}
