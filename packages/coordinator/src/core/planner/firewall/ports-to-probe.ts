import { type FirewallSource, includesPort, type PlannerInput } from '@drover/protocol'
import type { Member } from '../cluster-state/members.ts'
import { isProbedLocally, isProbingMember } from './probers.ts'
import type { DesiredFirewall } from './ruleset.ts'

/** Returns the firewall sources (anyone, nodes, servers, admins) from which some machine can probe this host. */
const sourcesOf = (input: PlannerInput, { id }: Member): ReadonlySet<FirewallSource> => {
  const others = Object.keys(input.resolved.roles).filter(
    (key) => key !== id && isProbingMember(input, key as Member['id']),
  )
  const has = {
    nodes: others.length > 0 || isProbedLocally(input, id),
    servers: others.some((key) => input.resolved.roles[key as Member['id']] === 'server'),
  }
  return new Set<FirewallSource>([
    'anyone',
    ...(has.nodes ? ['nodes' as const] : []),
    ...(has.servers ? ['servers' as const] : []),
    ...((input.resolved.firewall?.witnesses.length ?? 0) > 0 ? ['admins' as const] : []),
  ])
}

/**
 * Returns the TCP ports that must stay open and that another machine is able to test. New firewall rules are
 * kept only if each of them is reached.
 */
export const portsToProbe = (
  input: PlannerInput,
  member: Member,
  { ruleset, keep }: DesiredFirewall,
): readonly number[] => {
  const sources = sourcesOf(input, member)
  const ranges = ruleset.admit
    .filter(({ from, proto }) => proto === 'tcp' && sources.has(from))
    .flatMap(({ ports }) => ports)
  return keep.filter((port) => includesPort(ranges, port))
}
