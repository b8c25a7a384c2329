import { type Finding, say } from '@drover/protocol'
import type { ClusterRow } from '../store/clusters.ts'
import { policyFailure } from '../world/tasks.ts'
import { membersOf, type World } from '../world/world.ts'

/** Reports each offline server that automatic repair failed to replace, so that the operator can do it. */
export const findBlockedRepairs = (world: World, cluster: ClusterRow): readonly Finding[] => {
  const why = policyFailure(world, 'repair', cluster.name)
  if (why === undefined) return []
  const { roles } = cluster.settled
  return membersOf(world, roles)
    .filter(({ id }) => roles[id] === 'server' && world.live.get(id)?.online !== true)
    .map(({ id, name }) => ({
      level: 'asks',
      said: say('finding.repair-blocked', { host: name, why }),
      on: [id],
    }))
}
