import { createMessage, UNREADABLE_RULESET_DIGESTS, type Wait } from '@drover/protocol'
import type { Member } from '../cluster-state/members.ts'
import { WAIT_LIMITS_MS } from '../waits/wait.ts'

/**
 * Waits until a host can read its firewall again. When previewing a plan, the rules are assumed to be
 * outdated, so that the plan includes every step that may be needed.
 */
export const waitFirewallReadable = ({ id, name, own: { firewall } }: Member): Wait => ({
  kind: 'firewall-unreadable',
  key: `unread@${id}`,
  reason: createMessage('wait.unread', { host: name, why: firewall.unread?.why ?? '' }),
  on: [id],
  endsWhen: createMessage('wait.unread.ends'),
  limit: WAIT_LIMITS_MS.stale,
  assume: {
    hosts: {
      [id]: { firewall: { ...firewall, active: UNREADABLE_RULESET_DIGESTS, staged: null, unread: null } },
    },
  },
})
