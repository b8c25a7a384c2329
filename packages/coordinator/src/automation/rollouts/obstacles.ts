import { createMessage, type HostId, isBelowFloor } from '@drover/protocol'
import { formatNameList, UNREACHABLE_AFTER_MS } from '@drover/protocol/summary'
import type { Context } from '../../fleet/context.ts'
import type { Obstacle, RolloutItem, Rollout } from '../../core/rollouts/rollout.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { isOffline, serverIdsIn, isHostOnline, openRunsOf } from '../../fleet/state/queries.ts'
import { hostNameOf } from '../../fleet/state/host-name.ts'
import { isFleetReconnecting } from '../../hosts/sessions/reconnecting.ts'
import { mayGoAhead } from '../../fleet/state/activity.ts'

type Deps = Pick<Context, 'state' | 'now' | 'startedAt'>

/** After the coordinator has started, hosts have at least this long to reconnect. */
const RECONNECT_MS = 180_000

export const isReconnectingAfterStart = (context: Deps): boolean =>
  context.now() - context.startedAt < RECONNECT_MS || isFleetReconnecting(context)

/** The hosts without which an item can't start: its cluster's servers, or else its own hosts. */
export const requiredHostsOf = (
  { clusters }: FleetState,
  { cluster, hosts }: RolloutItem,
): readonly HostId[] => {
  const resolved = clusters.get(cluster ?? '')?.resolved
  if (resolved === undefined) return hosts
  const { roles, lost = {} } = resolved
  return serverIdsIn(roles).filter((id) => !Object.hasOwn(lost, id))
}

/**
 * A cluster is postponed while any of its servers is offline, and a list of hosts while all of them are. A
 * host that has only just disconnected gets time to return.
 */
const offlineObstacleOf = (context: Deps, item: RolloutItem): Obstacle | null => {
  const { state, now } = context
  const required = requiredHostsOf(state, item)
  const offline = required.filter((id) => isOffline(state, id))
  if (offline.length === 0 || (item.cluster === null && offline.length < required.length)) return null
  const hosts = formatNameList(offline.map((id) => hostNameOf(state, id)))
  const isUnreachable = (id: HostId): boolean =>
    now() - (state.live.get(id)?.onlineAt ?? 0) >= UNREACHABLE_AFTER_MS
  return item.state === 'postponed' || (!isReconnectingAfterStart(context) && offline.some(isUnreachable))
    ? { state: 'postponed', message: createMessage('rollout.item.offline', { hosts }) }
    : { state: 'pending', message: createMessage('rollout.item.reconnecting', { hosts }) }
}

/** A rollout never replaces a run that is at work, or that a user has paused. */
const runObstacleOf = (state: FleetState, cluster: string): Obstacle | null => {
  const run = openRunsOf(state, cluster).find((one) => one.state.kind === 'paused') ?? state.runs.get(cluster)
  if (run === undefined) return null
  if (run.state.kind === 'paused')
    return { state: 'postponed', message: createMessage('rollout.item.run-paused', { run: run.id }) }
  return mayGoAhead(state, cluster, 'rollout')
    ? null
    : { state: 'pending', message: createMessage('rollout.item.busy', { run: run.id }) }
}

/**
 * True for an update of a connected Drover agent below the floor. It can't wait for its cluster's run or for
 * a lost server, because neither is dealt with until that agent is updated.
 */
export const updatesOldAgent = (
  state: FleetState,
  { kind }: Pick<Rollout, 'kind'>,
  item: RolloutItem,
): boolean =>
  kind === 'agent-update' &&
  item.hosts.some((id) => {
    const host = state.hosts.get(id)
    return host !== undefined && isBelowFloor(host) && isHostOnline(state, host)
  })

/** Returns why an item can't start now, whatever the rollout's kind. */
export const commonObstacleOf = (context: Deps, item: RolloutItem): Obstacle | null => {
  const { cluster, uid } = item
  if (cluster === null) return offlineObstacleOf(context, item)
  if (uid !== null && context.state.clusters.get(cluster)?.uid !== uid)
    return { state: 'skipped', message: createMessage('rollout.item.deleted') }
  return offlineObstacleOf(context, item) ?? runObstacleOf(context.state, cluster)
}

/**
 * Postpones an item that is offline while its rollout is being planned. Its hosts get no grace period to
 * reconnect.
 */
export const postponedIfOffline = (context: Deps, item: RolloutItem): RolloutItem => ({
  ...item,
  ...offlineObstacleOf(context, { ...item, state: 'postponed' }),
})
