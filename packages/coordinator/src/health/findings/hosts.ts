import { type Finding, createMessage, type Time } from '@drover/protocol'
import type { ClusterRow } from '../../store/clusters.ts'
import { flappingDisconnectTimes } from '../../fleet/state/flapping.ts'
import { memberHostsOf, type FleetState } from '../../fleet/state/fleet-state.ts'

const minuteOf = (at: Time): string => new Date(at).toISOString().slice(11, 16)

/** Reports each host of a cluster that keeps disconnecting and reconnecting, as of `now` (ms). */
export const findFlappingHosts = (
  state: FleetState,
  { resolved: { roles } }: ClusterRow,
  now: Time,
): readonly Finding[] =>
  state.disconnectTimes.size === 0
    ? []
    : memberHostsOf(state, roles).flatMap(({ id, name }) => {
        const times = flappingDisconnectTimes(state, id, now)
        if (times.length === 0) return []
        const message = createMessage('finding.flapping', {
          host: name,
          count: times.length,
          times: times.slice(-5).map(minuteOf).join(', '),
        })
        return [{ level: 'asks', said: message, on: [id] }]
      })
