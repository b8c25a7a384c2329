import { type Finding, say } from '@drover/protocol'
import type { ClusterRow } from '../store/clusters.ts'
import { membersOf, type World } from '../world/world.ts'

/**
 * Reports each host whose pods haven't recovered after its upgrade. No run waits for the last host's pods.
 */
export const findLatePods = (world: World, { settled: { roles } }: ClusterRow): readonly Finding[] =>
  membersOf(world, roles).flatMap(({ id, name, facts }): Finding[] => {
    const pods = facts?.value.facts.latePods ?? []
    const said = say('finding.late-pods', { host: name, pods: pods.join(', ') })
    return pods.length === 0 ? [] : [{ level: 'asks', said, on: [id] }]
  })
