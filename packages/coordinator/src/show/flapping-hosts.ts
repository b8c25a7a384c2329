import { type Finding, say, type Time } from '@drover/protocol'
import type { ClusterRow } from '../store/clusters.ts'
import { flapsOf } from '../world/flapping.ts'
import { membersOf, type World } from '../world/world.ts'

const minuteOf = (at: Time): string => new Date(at).toISOString().slice(11, 16)

/** Reports each host of a cluster that keeps disconnecting and reconnecting, as of `now` (ms). */
export const findFlappingHosts = (
  world: World,
  { settled: { roles } }: ClusterRow,
  now: Time,
): readonly Finding[] =>
  world.goneAt.size === 0
    ? []
    : membersOf(world, roles).flatMap(({ id, name }) => {
        const times = flapsOf(world, id, now)
        if (times.length === 0) return []
        const said = say('finding.flapping', {
          host: name,
          count: times.length,
          times: times.slice(-5).map(minuteOf).join(', '),
        })
        return [{ level: 'asks', said, on: [id] }]
      })
