import type { HostId, PlanInput, Witness } from '@drover/protocol'
import type { Member } from '../servers/members.ts'

/** How many probers are listed, and asked at a time. */
export const WITNESSES = 3

const siteOf = ({ view }: PlanInput, id: HostId): string => view.hosts[id]?.labels['site'] ?? ''

/**
 * Returns the members after this one, then those before it, so that a thousand hosts don't all use the same
 * three probers.
 */
const othersFrom = (input: PlanInput, id: HostId): readonly HostId[] => {
  const ids = Object.keys(input.settled.roles) as HostId[]
  const at = ids.indexOf(id)
  return [...ids.slice(at + 1), ...ids.slice(0, Math.max(0, at))].filter(
    (other) => input.view.hosts[other] !== undefined,
  )
}

/** True if anything could probe a member's firewall from outside. */
export const hasWitness = ({ settled, view }: PlanInput, { id }: Member): boolean => {
  if ((settled.firewall?.witnesses.length ?? 0) > 0) return true
  for (const other in settled.roles)
    if (other !== id && view.hosts[other as HostId] !== undefined) return true
  return false
}

/**
 * Returns the possible probers for a host, best first: those allowed to reach its SSH, members at other
 * sites, then the rest. They may be offline.
 */
export const witnessesFor = (input: PlanInput, { id }: Member): readonly Witness[] => {
  const others = othersFrom(input, id)
  const site = siteOf(input, id)
  const away = others.filter((other) => siteOf(input, other) !== site)
  const near = others.filter((other) => siteOf(input, other) === site)
  return [...(input.settled.firewall?.witnesses ?? []), ...away, ...near]
}

const nameOf = ({ settled, view }: PlanInput, witness: Witness): string => {
  if (witness === 'coordinator') return 'the coordinator'
  return witness === 'operator'
    ? `the drover command at ${settled.firewall?.operator ?? ''}`
    : (view.hosts[witness]?.name ?? witness)
}

/** Returns the display names of the probers that would be asked first. */
export const witnessNames = (input: PlanInput, member: Member): string => {
  const first = witnessesFor(input, member).slice(0, WITNESSES)
  return first.map((witness) => nameOf(input, witness)).join(', ') || 'nobody'
}
