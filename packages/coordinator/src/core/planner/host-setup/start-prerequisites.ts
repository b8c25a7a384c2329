import {
  type HostId,
  type PlannerInput,
  formatMessage,
  type MessageCode,
  createMessage,
} from '@drover/protocol'
import { startedServers } from '../cluster-state/servers.ts'
import { desiredFirewall } from '../firewall/ruleset.ts'
import { isFirewallReady } from '../firewall/firewall-state.ts'
import { desiredManifests } from '../addons/index.ts'
import { isLeaving, type Member } from '../cluster-state/members.ts'
import { joinServerOf, joinVipOf } from '../cluster-state/join-server.ts'
import { isBystander } from '../cluster-state/record.ts'
import { vipHolders } from '../vip/desired-vip.ts'
import {
  hasDesiredBinary,
  hasDesiredConfig,
  hasSysctls,
  hasDefaultRoute,
} from '../desired-state/host-status.ts'

/**
 * The servers whose firewalls must allow a member before it starts. An agent contacts one server, and an etcd
 * member contacts all the others.
 */
const contactedServers = (input: PlannerInput, { id, role }: Member): readonly HostId[] => {
  if (role === 'agent') {
    const holders = joinVipOf(input, id) === null ? [] : vipHolders(input)
    return [holders[0]?.id ?? joinServerOf(input, id) ?? input.resolved.seed]
  }
  return startedServers(input)
    .map((server) => server.id)
    .filter((server) => server !== id && !isLeaving(input, server))
}

/** True if each server that the member contacts has no firewall, or one that lists all members' addresses. */
const isAllowedByServerFirewalls = (input: PlannerInput, member: Member): boolean =>
  contactedServers(input, member).every((server) => {
    const wanted = desiredFirewall(input, server)
    const active = input.view.hosts[server]?.own.firewall.active
    return (
      wanted === null || active?.members === wanted.members || (active === null && isBystander(input, server))
    )
  })

/** True if a server has the manifests that k3s needs at its very first start. */
const hasEarlyManifests = (input: PlannerInput, { role, own: { k3s, manifests } }: Member): boolean =>
  role === 'agent' ||
  k3s?.wasActive === true ||
  desiredManifests(input).every(({ name, sha256, isEarly }) => !isEarly || manifests[name]?.sha256 === sha256)

/** The prerequisites for starting k3s on a host, each with the message for when it is missing. */
const PREREQUISITES: readonly (readonly [MessageCode, (input: PlannerInput, member: Member) => boolean])[] = [
  ['missing.binary', hasDesiredBinary],
  ['missing.sysctls', hasSysctls],
  ['missing.config', hasDesiredConfig],
  ['missing.manifests', hasEarlyManifests],
  ['missing.route', hasDefaultRoute],
  ['missing.firewall', isFirewallReady],
  ['missing.admission', isAllowedByServerFirewalls],
]

/** Returns a readable list of what a host still needs before k3s can start, or null if it is ready. */
export const missingPrerequisites = (input: PlannerInput, member: Member): string | null => {
  const missing = PREREQUISITES.filter(([, isMet]) => !isMet(input, member))
  return missing.length === 0 ? null : missing.map(([code]) => formatMessage(createMessage(code))).join(', ')
}
