import type { PlanInput, Source } from '@drover/protocol'
import { portSpan } from '@drover/protocol'
import type { Member } from '../servers/members.ts'
import type { Desired } from './ruleset.ts'

/** Returns the traffic sources for which a prober exists: cluster members and admin networks. */
const sourcesOf = (input: PlanInput, { id }: Member): ReadonlySet<Source> => {
  const others = Object.keys(input.settled.roles).filter((key) => key !== id)
  const has = {
    nodes: others.length > 0,
    servers: others.some((key) => input.settled.roles[key as Member['id']] === 'server'),
  }
  return new Set<Source>([
    'anyone',
    ...(has.nodes ? ['nodes' as const] : []),
    ...(has.servers ? ['servers' as const] : []),
    ...((input.settled.firewall?.witnesses.length ?? 0) > 0 ? ['admins' as const] : []),
  ])
}

/**
 * Returns the TCP ports that must stay open and that some prober can test. A firewall trial must reach each
 * of them.
 */
export const requiredPorts = (
  input: PlanInput,
  member: Member,
  { ruleset, keep }: Desired,
): readonly number[] => {
  const sources = sourcesOf(input, member)
  const spans = ruleset.admit
    .filter(({ from, proto }) => proto === 'tcp' && sources.has(from))
    .flatMap(({ ports }) => ports.map(portSpan))
  return keep.filter((port) => spans.some(([first, last]) => first <= port && port <= last))
}
