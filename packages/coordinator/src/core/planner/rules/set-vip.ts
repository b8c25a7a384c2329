import { type PlanInput, type Rule, say, type VipPart, vipText } from '@drover/protocol'
import { makeAction } from '../actions/action.ts'
import { hasClaim } from '../actions/prepared.ts'
import { wantedVip } from '../actions/wanted-vip.ts'
import { type Member, stayersOf } from '../servers/members.ts'
import { type HostDecision, perMember } from './per-member.ts'

const isSet = (input: PlanInput, member: Member): boolean =>
  member.own.vip.text === vipText(wantedVip(input, member))

/**
 * A new server must wait until its peers know it. Otherwise it would hear none of them and take the address
 * while another holds it.
 */
const isUnknown = (input: PlanInput, { own }: Member): boolean =>
  own.vip.text === null &&
  stayersOf(input, 'server').some((other) => other.own.vip.text !== null && !isSet(input, other))

const whyVip = ({ name: host, own }: Member, wanted: VipPart | null) => {
  if (wanted === null) return say('why.vip.none', { host })
  return say(own.vip.text === null ? 'why.vip' : 'why.vip.peers', { host, address: wanted.address })
}

const decideHost = (input: PlanInput, member: Member): HostDecision => {
  if (!hasClaim(input, member) || isSet(input, member) || isUnknown(input, member)) return null
  const vip = wantedVip(input, member)
  const { cluster } = input.spec
  return { action: makeAction(['vip.set', member.id], { cluster, vip }, whyVip(member, vip)) }
}

/**
 * Configures keepalived for the virtual IP on every server before k3s starts there. The first server whose
 * API responds takes the address.
 */
export const setVip: Rule = {
  independent: true,
  decide: (input) => perMember(input, stayersOf(input), (member) => decideHost(input, member)),
}
