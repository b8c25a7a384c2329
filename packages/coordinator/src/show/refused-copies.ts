import { type Finding, say } from '@drover/protocol'
import type { ClusterRow } from '../store/clusters.ts'
import { membersOf, type World } from '../world/world.ts'

/** Reports each server of a cluster that refuses to upload its snapshots to the coordinator. */
export const findRefusedCopies = (world: World, { settled: { roles } }: ClusterRow): Finding[] =>
  membersOf(world, roles).flatMap(({ id, name }) => {
    const refusal = world.copyRefusals.get(id)
    if (refusal === undefined || roles[id] !== 'server') return []
    const said = say('finding.copies-refused', { host: name, message: refusal.message })
    return [{ level: 'note', said, on: [id] }]
  })
