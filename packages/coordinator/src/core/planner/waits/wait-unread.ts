import { say, UNKNOWN_DIGESTS, type Wait } from '@drover/protocol'
import type { Member } from '../servers/members.ts'
import { LIMITS } from './wait.ts'

/**
 * Waits until a host can read its firewall again. Plan prediction assumes outdated rules, so that the plan
 * includes every step that may be needed.
 */
export const waitUnread = ({ id, name, own: { firewall } }: Member): Wait => ({
  key: `unread@${id}`,
  reason: say('wait.unread', { host: name, why: firewall.unread?.why ?? '' }),
  on: [id],
  endsWhen: say('wait.unread.ends'),
  limit: LIMITS.stale,
  assume: {
    hosts: { [id]: { firewall: { ...firewall, active: UNKNOWN_DIGESTS, staged: null, unread: null } } },
  },
})
