import type { Ms, Time } from '@drover/protocol'
import { recheckIntervalOf } from './cache-entry.ts'
import type { FleetState } from './fleet-state.ts'
import { memberIdsIn } from './queries.ts'

type Deps = { readonly state: FleetState; readonly startedAt: Time; readonly now: () => Time }

const RECONNECT_MS_PER_HOST = 18

/** After a restart, 10,000 hosts have three minutes to reconnect. */
export const reconnectWindowOf = ({ hosts }: FleetState): Ms => hosts.size * RECONNECT_MS_PER_HOST

/** Whether a cluster of a large fleet has a member that is still expected back after the coordinator's start. */
export const isReconnecting = ({ state, startedAt, now }: Deps, cluster: string): boolean =>
  recheckIntervalOf(state) > 0 &&
  now() - startedAt < reconnectWindowOf(state) &&
  memberIdsIn(state.clusters.get(cluster)?.resolved.roles ?? {}).some(
    (id) => (state.live.get(id)?.onlineAt ?? Infinity) <= startedAt,
  )
