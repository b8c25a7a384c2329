import type { HostId, PlannerInput, FirewallProber } from '@drover/protocol'
import type { Member } from '../cluster-state/members.ts'

/**
 * How many probers (machines that test a host's firewall from outside) are used at a time and named in
 * messages.
 */
export const MAX_PROBERS = 3

const siteOf = ({ view }: PlannerInput, id: HostId): string => view.hosts[id]?.labels['site'] ?? ''

/**
 * Returns the members after this one, then those before it, so that a thousand hosts don't all use the same
 * three probers.
 */
const othersFrom = (input: PlannerInput, id: HostId): readonly HostId[] => {
  const ids = Object.keys(input.settled.roles) as HostId[]
  const at = ids.indexOf(id)
  return [...ids.slice(at + 1), ...ids.slice(0, Math.max(0, at))].filter(
    (other) => input.view.hosts[other] !== undefined,
  )
}

/** True if anything could probe a member's firewall from outside. */
export const hasProber = ({ settled: resolved, view }: PlannerInput, { id }: Member): boolean => {
  if ((resolved.firewall?.witnesses.length ?? 0) > 0) return true
  for (const other in resolved.roles)
    if (other !== id && view.hosts[other as HostId] !== undefined) return true
  return false
}

/**
 * Returns the machines that could test a host's firewall, best first: those allowed to reach its SSH port,
 * members at other sites, then the rest. They may be offline.
 */
export const probersFor = (input: PlannerInput, { id }: Member): readonly FirewallProber[] => {
  const others = othersFrom(input, id)
  const site = siteOf(input, id)
  const otherSites = others.filter((other) => siteOf(input, other) !== site)
  const sameSite = others.filter((other) => siteOf(input, other) === site)
  return [...(input.settled.firewall?.witnesses ?? []), ...otherSites, ...sameSite]
}

const nameOf = ({ settled: resolved, view }: PlannerInput, prober: FirewallProber): string => {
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
