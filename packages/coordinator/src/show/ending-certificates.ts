import { type Finding, type Said, say } from '@drover/protocol'
import type { ClusterRow } from '../store/clusters.ts'
import { type Ending, endingSoon } from '../world/ending-soon.ts'
import { nameOf } from '../world/name-of.ts'
import { policyFailure } from '../world/tasks.ts'
import type { World } from '../world/world.ts'
import { dayOf } from '../day-of.ts'

const DAY = 86_400_000
const URGENT = 30 * DAY
const URGENT_CA = 180 * DAY

type Leaves = { readonly level: Finding['level']; readonly named: Said['args'] }

/**
 * Builds the finding for expiring leaf certificates. Drover renews them if the spec has an upgrade window,
 * otherwise the operator must.
 */
const ofLeaves = (
  world: World,
  { name, spec: { upgrade } }: ClusterRow,
  { level, named }: Leaves,
): Omit<Finding, 'on'> => {
  const why = policyFailure(world, 'renew-certificates', name)
  if (why !== undefined) return { level: 'asks', said: say('finding.renewal-blocked', { ...named, why }) }
  if (upgrade?.window === undefined || level === 'asks')
    return { level, said: say('finding.certificates-end', named) }
  const { window, timeZone } = upgrade
  return { level, said: say('finding.certificates-renewed', { ...named, window, timeZone }) }
}

/**
 * Reports k3s certificates that expire within 90 days of `now` (ms), and cluster CAs that expire within two
 * years.
 */
export const findEndingCertificates = (world: World, cluster: ClusterRow, now: number): Finding[] => {
  const { own, authority } = endingSoon(world, cluster, now)
  const about = ({ at }: Ending): { cluster: string; date: string } => ({
    cluster: cluster.name,
    date: dayOf(at),
  })
  const levelOf = ({ at }: Ending, urgent: number): Finding['level'] => (at < now + urgent ? 'asks' : 'note')
  const [leaf, ca] = [own[0], authority[0]]
  const found: Finding[] = []
  if (leaf !== undefined) {
    const named = { ...about(leaf), host: nameOf(world, leaf.id), count: own.length }
    const level = levelOf(leaf, URGENT)
    found.push({ ...ofLeaves(world, cluster, { level, named }), on: own.map(({ id }) => id) })
  }
  if (ca !== undefined)
    found.push({ level: levelOf(ca, URGENT_CA), said: say('finding.ca-ends', about(ca)), on: [] })
  return found
}
