import {
  type ClusterSpec,
  type Finding,
  type Role,
  render,
  say,
  type Settled,
  type Source,
  withoutPorts,
} from '@drover/protocol'
import { finding } from '../findings/finding.ts'
import { openingsOf } from '../firewall/openings.ts'
import type { SettleInput } from './settle-input.ts'

type Change = { readonly ports: string; readonly to: Source; readonly why: string }

/**
 * Returns the ports that `spec` opens for a role and that `other` doesn't open to the same or a wider source.
 */
const onlyIn = (spec: ClusterSpec, other: ClusterSpec, role: Role): readonly Change[] =>
  openingsOf(spec, role).flatMap(({ from, proto, ports, why }) => {
    const wider: readonly Source[] = ['anyone', from, ...(from === 'servers' ? (['nodes'] as const) : [])]
    const there = openingsOf(other, role).filter((one) => one.proto === proto && wider.includes(one.from))
    const left = withoutPorts(
      ports,
      there.flatMap((one) => one.ports),
    )
    return left.length === 0 ? [] : [{ ports: `${left.join(', ')}/${proto}`, to: from, why: render(why) }]
  })

/** A change that applies to both servers and agents is reported once. */
const changesOn = (
  roles: readonly Role[],
  spec: ClusterSpec,
  other: ClusterSpec,
): readonly (Change & { on: string })[] => {
  const all = new Map<string, Change & { on: string }>()
  for (const role of roles)
    for (const change of onlyIn(spec, other, role)) {
      const key = JSON.stringify(change)
      const isOnBoth = all.has(key) && all.get(key)?.on !== `${role}s`
      all.set(key, { ...change, on: isOnBoth ? 'all hosts' : `${role}s` })
    }
  return [...all.values()]
}

/** Describes how the spec's firewall differs from the approved one, in the spec's own terms. */
export const findPortChanges = (
  { spec, approved }: Pick<SettleInput, 'spec' | 'approved'>,
  settled: Pick<Settled, 'roles'>,
): readonly Finding[] => {
  if (spec.firewall === undefined || approved?.firewall === undefined) return []
  const roles = [...new Set(Object.values(settled.roles))]
  const [now = '', before = ''] = [spec.firewall, approved.firewall].map(({ admins }) =>
    admins.toSorted().join(', '),
  )
  return [
    ...changesOn(roles, approved, spec).map((change) => say('port.closes', change)),
    ...changesOn(roles, spec, approved).map((change) => say('port.opens', change)),
    ...(now === before ? [] : [say('port.admins', { now, before })]),
  ].map((said) => finding('note', said))
}
