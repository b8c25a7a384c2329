import {
  createMessage,
  type DistroFirewall,
  type FirewallFact,
  type PlannerInput,
  SAVED_IPTABLES,
  UNREADABLE_RULESET_DIGESTS,
  type Wait,
} from '@drover/protocol'
import type { Member } from '../cluster-state/members.ts'
import { type DesiredFirewall, desiredFirewall } from './ruleset.ts'
import { WAIT_LIMITS_MS } from '../waits/wait.ts'

/** Returns the firewall that the spec gives a member, or null if there is none. */
export const desiredFirewallOf = (input: PlannerInput, member: Member): DesiredFirewall | null =>
  desiredFirewall(input, member.id)

/** True if the host can't read its firewall. The planner then treats its rules as unknown. */
export const isFirewallUnreadable = ({ own }: Member): boolean => own.firewall.unread !== null

/** True if the desired rules are active and confirmed, or no firewall is desired. */
export const isFirewallConfirmed = (input: PlannerInput, member: Member): boolean => {
  const wanted = desiredFirewallOf(input, member)
  return wanted === null || member.own.firewall.active?.rules === wanted.rules
}

/**
 * True while the desired rules are on trial: they are active, but the host rolls them back unless they are
 * confirmed.
 */
export const isFirewallOnTrial = (input: PlannerInput, member: Member): boolean => {
  const wanted = desiredFirewallOf(input, member)
  return (
    wanted !== null &&
    !isFirewallConfirmed(input, member) &&
    member.own.firewall.staged?.rules === wanted.rules
  )
}

/** True if both the rules and the member list are as desired, or no firewall is desired. */
export const isFirewallReady = (input: PlannerInput, member: Member): boolean =>
  isFirewallConfirmed(input, member) && hasCurrentFirewallMembers(input, member)

/** True if the firewall's node addresses match the cluster's members. */
export const hasCurrentFirewallMembers = (input: PlannerInput, member: Member): boolean => {
  const wanted = desiredFirewallOf(input, member)
  return wanted === null || member.own.firewall.active?.members === wanted.members
}

/** Returns the host's own firewall if the Drover agent can open ports in it. */
export const frontEndOf = ({
  frontEnd,
  inCharge,
}: Pick<FirewallFact, 'frontEnd' | 'inCharge'>): DistroFirewall | 'iptables' | undefined =>
  frontEnd ?? (inCharge === SAVED_IPTABLES ? 'iptables' : undefined)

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
