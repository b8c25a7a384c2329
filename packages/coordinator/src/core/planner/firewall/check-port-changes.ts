import {
  type ClusterSpec,
  type Finding,
  type Role,
  formatMessage,
  createMessage,
  type ResolvedConfig,
  type FirewallSource,
  subtractPorts,
} from '@drover/protocol'
import { finding } from '../finding.ts'
import { portOpeningsOf } from './openings.ts'
import type { ResolveInput } from '../cluster-state/resolve-input.ts'

type PortChange = { readonly ports: string; readonly to: FirewallSource; readonly why: string }

/**
 * Returns the ports that `spec` opens for a role but `other` doesn't. A port that `other` opens to a wider
 * source counts as open.
 */
const onlyIn = (spec: ClusterSpec, other: ClusterSpec, role: Role): readonly PortChange[] =>
  portOpeningsOf(spec, role).flatMap(({ from, proto, ports, why }) => {
    const wider: readonly FirewallSource[] = [
      'anyone',
      from,
      ...(from === 'servers' ? (['nodes'] as const) : []),
    ]
    const there = portOpeningsOf(other, role).filter((one) => one.proto === proto && wider.includes(one.from))
    const left = subtractPorts(
      ports,
      there.flatMap((one) => one.ports),
    )
    return left.length === 0
      ? []
      : [{ ports: `${left.join(', ')}/${proto}`, to: from, why: formatMessage(why) }]
  })

/** A change that applies to both servers and agents is reported once. */
const changesOn = (
  roles: readonly Role[],
  spec: ClusterSpec,
  other: ClusterSpec,
): readonly (PortChange & { on: string })[] => {
  const all = new Map<string, PortChange & { on: string }>()
  for (const role of roles)
    for (const change of onlyIn(spec, other, role)) {
      const key = JSON.stringify(change)
      const isOnBoth = all.has(key) && all.get(key)?.on !== `${role}s`
      all.set(key, { ...change, on: isOnBoth ? 'all hosts' : `${role}s` })
    }
  return [...all.values()]
}

/** Describes how the spec's firewall differs from the approved one, in the spec's own terms. */
export const checkFirewallPortChanges = (
  { spec, approved }: Pick<ResolveInput, 'spec' | 'approved'>,
  resolved: Pick<ResolvedConfig, 'roles'>,
): readonly Finding[] => {
  if (spec.firewall === undefined || approved?.firewall === undefined) return []
  const roles = [...new Set(Object.values(resolved.roles))]
  const [now = '', before = ''] = [spec.firewall, approved.firewall].map(({ admins }) =>
    admins.toSorted().join(', '),
  )
  return [
    ...changesOn(roles, approved, spec).map((change) => createMessage('port.closes', change)),
    ...changesOn(roles, spec, approved).map((change) => createMessage('port.opens', change)),
    ...(now === before ? [] : [createMessage('port.admins', { now, before })]),
  ].map((message) => finding('note', message))
}
