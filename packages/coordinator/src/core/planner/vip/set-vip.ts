import {
  createMessage,
  type PlannerInput,
  type Rule,
  serializeVipConfig,
  type VipConfig,
} from '@drover/protocol'
import { makeAction } from '../actions/action.ts'
import { hasCurrentClaim } from '../desired-state/host-status.ts'
import { desiredVip } from './desired-vip.ts'
import { isLeaving, type Member, membersOf, stayingMembersOf } from '../cluster-state/members.ts'
import { type HostDecision, perMemberRule } from '../actions/rule-results.ts'
import { nextRoleOf } from '../cluster-state/role-changes.ts'

const isSet = (input: PlannerInput, member: Member): boolean =>
  member.own.vip.text === serializeVipConfig(desiredVip(input, member))

/**
 * True while an existing server's keepalived peer list is outdated. A new server must wait for that, or it
 * would get no VRRP advertisements and take the virtual IP while another server holds it.
 */
const isUnknownToPeers = (input: PlannerInput, { own }: Member): boolean =>
  own.vip.text === null &&
  stayingMembersOf(input, 'server').some((other) => other.own.vip.text !== null && !isSet(input, other))

const whyVip = ({ name: host, own }: Member, wanted: VipConfig | null) => {
  if (wanted === null) return createMessage('why.vip.none', { host })
  return createMessage(own.vip.text === null ? 'why.vip' : 'why.vip.peers', { host, address: wanted.address })
}

const decideHost = (input: PlannerInput, member: Member): HostDecision => {
  const isClaimed = isLeaving(input, member.id) || hasCurrentClaim(input, member)
  if (!isClaimed || isSet(input, member) || isUnknownToPeers(input, member)) return null
  const vip = desiredVip(input, member)
  const { cluster } = input.spec
  return makeAction(['vip.set', member.id], { cluster, vip }, whyVip(member, vip))
}

/**
 * Includes the servers that are about to be demoted, so that their keepalived is stopped. Otherwise
 * keepalived there would claim the virtual IP once the other servers stop sending it VRRP advertisements.
 */
const hostsToConfigure = (input: PlannerInput): readonly Member[] =>
  membersOf(input).filter(({ id }) => !isLeaving(input, id) || nextRoleOf(input.resolved, id) !== undefined)

/**
 * Configures keepalived for the virtual IP on every server before k3s starts there. The first server whose
 * API responds takes the address.
 */
export const setVip: Rule = perMemberRule(hostsToConfigure, decideHost)
