import {
  type PlannerInput,
  type Rule,
  createMessage,
  type VipConfig,
  serializeVipConfig,
} from '@drover/protocol'
import { makeAction } from '../actions/action.ts'
import { hasCurrentClaim } from '../desired-state/host-status.ts'
import { desiredVip } from './desired-vip.ts'
import { type Member, remainingMembersOf } from '../cluster-state/members.ts'
import { type HostDecision, decideForEachMember } from '../actions/per-member.ts'

const isSet = (input: PlannerInput, member: Member): boolean =>
  member.own.vip.text === serializeVipConfig(desiredVip(input, member))

/**
 * True while an existing server's keepalived peer list is outdated. A new server must wait for that, or it
 * would get no VRRP advertisements and take the virtual IP while another server holds it.
 */
const isUnknownToPeers = (input: PlannerInput, { own }: Member): boolean =>
  own.vip.text === null &&
  remainingMembersOf(input, 'server').some((other) => other.own.vip.text !== null && !isSet(input, other))

const whyVip = ({ name: host, own }: Member, wanted: VipConfig | null) => {
  if (wanted === null) return createMessage('why.vip.none', { host })
  return createMessage(own.vip.text === null ? 'why.vip' : 'why.vip.peers', { host, address: wanted.address })
}

const decideHost = (input: PlannerInput, member: Member): HostDecision => {
  if (!hasCurrentClaim(input, member) || isSet(input, member) || isUnknownToPeers(input, member)) return null
  const vip = desiredVip(input, member)
  const { cluster } = input.spec
  return { action: makeAction(['vip.set', member.id], { cluster, vip }, whyVip(member, vip)) }
}

/**
 * Configures keepalived for the virtual IP on every server before k3s starts there. The first server whose
 * API responds takes the address.
 */
export const setVip: Rule = {
  independent: true,
  decide: (input) =>
    decideForEachMember(input, remainingMembersOf(input), (member) => decideHost(input, member)),
}
