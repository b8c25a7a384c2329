import {
  type Artifacts,
  type HostId,
  KUBELET_SYSCTLS,
  parseCidr,
  type PlannerInput,
  formatMessage,
  renderK3sConfig,
  type MessageCode,
  createMessage,
  differingSysctls,
  type SysctlValues,
} from '@drover/protocol'
import { k3sOptionsFor } from '../../spec/options/options.ts'
import { startedServers } from '../cluster-state/join-order.ts'
import { desiredFirewall } from '../firewall/ruleset.ts'
import { isFirewallReady } from '../firewall/firewall-state.ts'
import { desiredManifests } from '../addons/index.ts'
import { hasCurrentCredentials } from '../rotation/credentials.ts'
import { hostConfig, joinUrl } from './host-config.ts'
import { isLeaving, type Member } from '../cluster-state/members.ts'
import { joinServerOf, joinVipOf } from '../cluster-state/join-server.ts'
import { vipHolders } from '../vip/desired-vip.ts'

/** Returns the binary and image hashes for a host's architecture, or undefined if none are known. */
export const artifactsOf = (input: PlannerInput, member: Member): Artifacts | undefined =>
  input.settled.artifacts[member.arch]

/** True if the host has the binary and images of the resolved config. */
export const hasDesiredBinary = (input: PlannerInput, member: Member): boolean => {
  const wanted = artifactsOf(input, member)
  const { binary, images } = member.own
  return (
    wanted !== undefined &&
    binary?.sha256 === wanted.binary &&
    wanted.images.every(({ name, sha256 }) => images[name] === sha256)
  )
}

/**
 * True if the host's claim names this cluster and incarnation and, on a server, the resolved first server.
 * Agents never initialize a cluster, so the first server doesn't matter for them.
 */
export const hasCurrentClaim = (input: PlannerInput, { role, own: { claim } }: Member): boolean =>
  claim !== null &&
  claim.cluster === input.spec.cluster &&
  claim.incarnation === input.settled.incarnation &&
  (role === 'agent' || claim.seed === input.settled.seed)

/** True if the host's config, tokens, keys and claim all match what the cluster should give it. */
export const hasDesiredConfig = (input: PlannerInput, member: Member): boolean =>
  member.own.config !== null &&
  hasCurrentClaim(input, member) &&
  hasCurrentCredentials(input, member) &&
  member.own.config.text === renderK3sConfig(hostConfig(input, member.id))

/**
 * False if k3s has joined but would send its token to a server with any CA at its next start. Joining pins
 * the token, but older hosts and CA rotations leave it unpinned.
 */
export const isTokenPinnedToCa = (
  input: PlannerInput,
  { id, own: { k3s }, heard: { pinned } }: Member,
): boolean => pinned !== false || k3s?.wasActive !== true || joinUrl(input, id) === null

/**
 * The servers whose firewalls must allow a member before it starts. An agent contacts one server, and an etcd
 * member contacts all the others.
 */
const contactedServers = (input: PlannerInput, { id, role }: Member): readonly HostId[] => {
  if (role === 'agent') {
    const holders = joinVipOf(input, id) === null ? [] : vipHolders(input)
    return [holders[0]?.id ?? joinServerOf(input, id) ?? input.settled.seed]
  }
  return startedServers(input)
    .map((server) => server.id)
    .filter((server) => server !== id && !isLeaving(input, server))
}

/** True if each server that the member contacts has no firewall, or one that lists all members' addresses. */
const isAllowedByServerFirewalls = (input: PlannerInput, member: Member): boolean =>
  contactedServers(input, member).every((server) => {
    const wanted = desiredFirewall(input, server)
    return wanted === null || input.view.hosts[server]?.own.firewall.active?.members === wanted.members
  })

/**
 * Returns the sysctls that the kubelet requires. Empty unless the spec enables protect-kernel-defaults for
 * the role.
 */
export const desiredSysctls = (input: PlannerInput, { role }: Pick<Member, 'role'>): SysctlValues =>
  k3sOptionsFor(input.spec, role)['protect-kernel-defaults'] === true ? KUBELET_SYSCTLS : {}

/** True if the sysctls that the kubelet requires are set now and will persist across a reboot. */
export const hasSysctls = (input: PlannerInput, member: Member): boolean => {
  const wanted = desiredSysctls(input, member)
  const { now, kept } = member.own.sysctls
  return differingSysctls(wanted, now).length === 0 && differingSysctls(wanted, kept).length === 0
}

/** True if the host has an IPv4 default route (its own or Drover's), or the cluster has no IPv4 services. */
export const hasDefaultRoute = (input: PlannerInput, { own }: Member): boolean =>
  own.route !== 'none' || parseCidr(input.spec.network.services)?.family !== 4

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

/** True if the k3s unit is running and was started with the files now on disk. */
export const isRunningCurrentConfig = ({ own: { k3s } }: Member): boolean =>
  k3s !== null && k3s.current && (k3s.state === 'active' || k3s.state === 'starting')
