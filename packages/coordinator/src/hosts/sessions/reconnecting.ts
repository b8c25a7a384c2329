import type { HostId, Time } from '@drover/protocol'
import { UNREACHABLE_AFTER_MS } from '@drover/protocol/summary'
import { isInReconnectWindow } from '../../core/health/reconnect-window.ts'
import { recheckIntervalOf } from '../../fleet/state/recheck-interval.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { memberIdsIn } from '../../fleet/state/queries.ts'
import { defineFeatureState } from '../../fleet/state/feature-state.ts'

type Deps = { readonly state: FleetState; readonly startedAt: Time; readonly now: () => Time }

/** The time of the most recent arrival, which is a host's first connection since the coordinator started. */
export const arrivalsOf = defineFeatureState((): { lastAt: Time } => ({ lastAt: 0 }))

/** Whether the fleet's hosts are still expected back after the coordinator's start. */
export const isFleetReconnecting = ({ state, startedAt, now }: Deps): boolean =>
  isInReconnectWindow({ hosts: state.hosts.size, startedAt, lastArrivalAt: arrivalsOf(state).lastAt }, now())

/** Whether a host hasn't connected since the coordinator's start. */
export const isAwaitedBack = ({ state, startedAt }: Omit<Deps, 'now'>, id: HostId): boolean =>
  (state.live.get(id)?.onlineAt ?? Infinity) <= startedAt

/** Whether a cluster of a large fleet has a member that is still expected back after the coordinator's start. */
export const isReconnecting = (context: Deps, cluster: string): boolean =>
  recheckIntervalOf(context.state) > 0 &&
  isFleetReconnecting(context) &&
  memberIdsIn(context.state.clusters.get(cluster)?.resolved.roles ?? {}).some((id) =>
    isAwaitedBack(context, id),
  )

/**
 * Whether a host has been disconnected for longer than the grace period, which gives it time to reconnect
 * after a coordinator restart.
 */
export const isUnreachable = (state: FleetState, host: HostId, now: Time): boolean => {
  const live = state.live.get(host)
  return live === undefined || (!live.online && now - live.onlineAt >= UNREACHABLE_AFTER_MS)
}
