import { byName, type Finding, say } from '@drover/protocol'
import { isActive } from '../core/run/run.ts'
import type { ClusterRow } from '../store/clusters.ts'
import { membersOf, type World } from '../world/world.ts'

/**
 * Reports servers that still serve a certificate from the previous CA. That is normal for a while during a
 * rotation, so only reports from after the last run count.
 */
export const findOldIssuers = (
  world: World,
  { name, settled: { roles } }: Pick<ClusterRow, 'name' | 'settled'>,
): readonly Finding[] => {
  const run = world.runs.get(name)
  if (run !== undefined && isActive(run)) return []
  const since = run?.endedAt ?? 0
  const late = membersOf(world, roles).filter(
    ({ inventory: { sections, seenAt } }) =>
      sections.state?.certificates?.isOfOtherCa === true && (seenAt.state ?? 0) > since,
  )
  if (late.length === 0) return []
  const hosts = late.map((host) => host.name).toSorted(byName)
  const said = say('finding.old-issuer', { cluster: name, hosts: hosts.join(', ') })
  return [{ level: 'asks', said, on: late.map(({ id }) => id) }]
}
