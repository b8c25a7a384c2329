import type { ClusterSpec, HostId, PlannerInput, FirewallProber } from '@drover/protocol'
import type { Member } from '../cluster-state/members.ts'
import { isOfflinePastGrace } from '../cluster-state/membership.ts'
import { restoreRequestOf } from '../requests.ts'

/**
 * How many probers (machines that test a host's firewall from outside) are used at a time and named in
 * messages.
 */
export const MAX_PROBERS = 3

/**
 * True if every address is an admin's. Such rules can't lock anyone out of SSH, so it isn't probed. They also
 * say nothing about which machines have a route to the hosts, so no machine outside the cluster probes.
 */
export const isSshOpenToAll = ({ firewall }: ClusterSpec): boolean =>
  ['0.0.0.0/0', '::/0'].every((cidr) => firewall?.admins.includes(cidr) === true)

const hasAdminProber = ({ resolved }: PlannerInput): boolean => (resolved.firewall?.witnesses.length ?? 0) > 0

const siteOf = ({ view }: PlannerInput, id: HostId): string => view.hosts[id]?.labels['site'] ?? ''

/**
 * True for a member whose probe is awaited. An unreachable one may be lost, so it isn't awaited during a
 * restore, or once it has been away for a while and the rules can be confirmed without it.
 */
export const isProbingMember = (input: PlannerInput, id: HostId): boolean => {
  const host = input.view.hosts[id]
  if (host === undefined || host.online.value) return host !== undefined
  return (
    restoreRequestOf(input) === undefined &&
    !((hasAdminProber(input) || isSshOpenToAll(input.spec)) && isOfflinePastGrace(input, host))
  )
}

const hasOtherProber = (input: PlannerInput, id: HostId): boolean => {
  if (hasAdminProber(input)) return true
  for (const other in input.resolved.roles)
    if (other !== id && isProbingMember(input, other as HostId)) return true
  return false
}

/**
 * True if a host is probed from itself, because there is no other machine. That proves little, so it is only
 * done where the host can't be lost: if SSH stays open to all, or in a restore onto the coordinator's host.
 */
export const isProbedLocally = (input: PlannerInput, id: HostId): boolean =>
  (isSshOpenToAll(input.spec) ||
    (restoreRequestOf(input) !== undefined &&
      typeof input.resolved.firewall?.hosts[id]?.coordinator === 'number')) &&
  !hasOtherProber(input, id)

/**
 * Returns the members after this one, then those before it, so that a thousand hosts don't all use the same
 * three probers.
 */
const othersFrom = (input: PlannerInput, id: HostId): readonly HostId[] => {
  const ids = Object.keys(input.resolved.roles) as HostId[]
  const at = ids.indexOf(id)
  return [...ids.slice(at + 1), ...ids.slice(0, Math.max(0, at))].filter((other) =>
    isProbingMember(input, other),
  )
}

/** True if anything could probe a member's firewall from outside. */
export const hasProber = (input: PlannerInput, { id }: Member): boolean =>
  hasOtherProber(input, id) || isProbedLocally(input, id)

/**
 * Returns the machines that could test a host's firewall, best first: those allowed to reach its SSH port,
 * members at other sites, then the rest. They may be offline.
 */
export const probersFor = (input: PlannerInput, { id }: Member): readonly FirewallProber[] => {
  if (isProbedLocally(input, id)) return [isSshOpenToAll(input.spec) ? id : 'coordinator']
  const others = othersFrom(input, id)
  const site = siteOf(input, id)
  const otherSites = others.filter((other) => siteOf(input, other) !== site)
  const sameSite = others.filter((other) => siteOf(input, other) === site)
  return [...(input.resolved.firewall?.witnesses ?? []), ...otherSites, ...sameSite]
}

const nameOf = ({ resolved, view }: PlannerInput, prober: FirewallProber): string => {
  if (prober === 'coordinator') return 'the coordinator'
  return prober === 'operator'
    ? `the drover command at ${resolved.firewall?.operator ?? ''}`
    : (view.hosts[prober]?.name ?? prober)
}

/** Returns the display names of the probers that would be asked first. */
export const proberNames = (input: PlannerInput, member: Member): string => {
  const first = probersFor(input, member).slice(0, MAX_PROBERS)
  return first.map((prober) => nameOf(input, prober)).join(', ') || 'nobody'
}
