import * as z from 'zod'
import { createMessage, formatNameList, type HostId, type Json, isBelowFloor } from '@drover/protocol'
import { isUpdatable, keyRotationsSchema, signedReleaseSchema } from '@drover/protocol/agent-update'
import { commit } from '../../../fleet/commit.ts'
import type { Context } from '../../../fleet/context.ts'
import { makeAction } from '../../../core/planner/actions/action.ts'
import type { ItemProgress, Obstacle, Rollout, RolloutItem } from '../../../core/rollouts/rollout.ts'
import { clusterOfHost } from '../../../fleet/state/queries.ts'
import type { FleetState } from '../../../fleet/state/fleet-state.ts'
import type { HostRow } from '../../../store/hosts.ts'
import { memoizeByIdentity } from '../../../system/memoize.ts'
import {
  canTakeUpdates,
  type HostUpdateStatus,
  plainStateOf,
  readHostUpdateStatuses,
  targetAgentOf,
  type UpdateTarget,
} from '../../../hosts/agent-updates/host-states.ts'
import { manifestOf, bundledAgentReleasesOf, signatureFault } from '../../../hosts/agent-updates/releases.ts'
import type { RolloutKind } from './kind.ts'
import type { Setting } from '../../../store/settings.ts'
import { submitOrders } from '../../../hosts/orders/submit-order.ts'
import type { Changes } from '../../../store/changes.ts'
import type { OrderRow } from '../../../store/orders.ts'
import { mayGoAhead } from '../../../fleet/state/activity.ts'
import { isOrderStarted } from '../../../core/run/order.ts'

const ParamsSchema = z.object({ signed: signedReleaseSchema(), rotations: keyRotationsSchema() })
/** What a rollout of the kind `agent-update` stores. */
export type UpdateParams = z.infer<typeof ParamsSchema>

const paramsOf = memoizeByIdentity((params: object): UpdateParams => ParamsSchema.parse(params))
const updateOf = ({ params }: Rollout): UpdateParams => paramsOf(params as Json & object)

/** How many of an item's hosts update in parallel, after the first host has updated successfully on its own. */
const HOSTS_AT_ONCE = 20

/** Returns the agent releases to install, limited to the architectures that the signature covers. */
export const targetOf = (
  { assets }: Pick<Context, 'assets'>,
  { signed, rotations }: UpdateParams,
): UpdateTarget => ({
  agents: new Map(
    [...bundledAgentReleasesOf(assets)].filter(([arch]) =>
      manifestOf(signed)?.releases.some((one) => one.arch === arch),
    ),
  ),
  key: signed.key,
  rotations,
})

/** Returns the hosts of an item that lack the release and could get it, whether or not they are connected. */
export const outdatedHostsOf = (
  state: FleetState,
  { hosts }: RolloutItem,
  target: UpdateTarget,
): readonly HostId[] =>
  hosts.filter((id) => {
    const host = state.hosts.get(id)
    return host !== undefined && isUpdatable({ state: plainStateOf(state, host, target) })
  })

const attemptKeyOf = ({ id }: Rollout, { attempt }: RolloutItem): string => `${id}/${String(attempt)}`

const namesOf = (hosts: readonly { readonly host: HostRow }[]): string =>
  formatNameList(hosts.map(({ host }) => host.name))

/**
 * Returns a test for the hosts that have a step, or whose cluster's run may send one at any moment. A Drover
 * agent below the floor gets no more steps, and its run waits for this update, so only a running step
 * counts.
 */
const busyTestOf = (state: FleetState): ((host: HostRow) => boolean) => {
  const open = [...state.orders.values()].filter(({ endedAt }) => endedAt === null)
  const working = new Set(open.map(({ host }) => host))
  const running = new Set(open.filter((order) => isOrderStarted(order.state)).map(({ host }) => host))
  return (host) =>
    isBelowFloor(host)
      ? running.has(host.id)
      : working.has(host.id) || !mayGoAhead(state, clusterOfHost(state, host.id)?.name ?? '', 'rollout')
}

type UpdateBatch = { readonly hosts: readonly HostRow[]; readonly room: number; readonly attemptKey: string }

/**
 * Sends update orders to hosts. Each attempt is committed together with its order, so that a coordinator
 * restart neither loses nor repeats an attempt.
 */
const sendUpdates = (
  context: Context,
  rollout: Rollout,
  { hosts, room, attemptKey }: UpdateBatch,
): Promise<number> =>
  context.withLock(async () => {
    const { state } = context
    const update = updateOf(rollout)
    const isBusy = busyTestOf(state)
    const target = targetOf(context, update)
    const chosen = hosts.filter((host) => canTakeUpdates(state, host) && !isBusy(host)).slice(0, room)
    const actions = chosen.map((host) => {
      const files = targetAgentOf(host, target)?.files ?? []
      const downloads = files.map(({ name, gzip: { bytes, sha256 } }) => ({ name, bytes, sha256 }))
      return makeAction(
        ['agent.update', host.id],
        { ...update, downloads },
        createMessage('why.agent.update'),
      )
    })
    const save = (changes: Changes, orders: readonly OrderRow[]): Promise<void> => {
      const settings = chosen.map((host, at): Setting => ({
        key: `agent-update/${host.id}`,
        value: {
          release: targetAgentOf(host, target)?.id ?? '',
          order: orders[at]?.id ?? '',
          turn: attemptKey,
        },
      }))
      return commit(context, { ...changes, settings })
    }
    await submitOrders(context, actions, { cluster: null, by: rollout.createdBy, save })
    return chosen.length
  })

const outcomeOf = (all: readonly HostUpdateStatus[]): ItemProgress => {
  const left = all.filter(({ state }) => state !== 'current')
  const args = { done: all.length - left.length, total: all.length, hosts: namesOf(left) }
  if (left.length === 0) return { state: 'done' }
  if (args.done > 0) return { state: 'done', message: createMessage('agent-update.left', args) }
  return left.some(({ state }) => state === 'offline' || state === 'failed')
    ? { state: 'postponed', message: createMessage('agent-update.offline', args) }
    : { state: 'skipped', message: createMessage('agent-update.left', args) }
}

const roomOf = (all: readonly HostUpdateStatus[], attemptKey: string): number => {
  const isProven = all.some((one) => one.state === 'current' && one.attemptKey === attemptKey)
  return Math.max(0, (isProven ? HOSTS_AT_ONCE : 1) - all.filter(({ state }) => state === 'updating').length)
}

/** Sends the item's next updates, and reports how far it is. A host gets one try in each attempt of the item. */
const advanceItem = async (context: Context, rollout: Rollout, item: RolloutItem): Promise<ItemProgress> => {
  const update = updateOf(rollout)
  const attemptKey = attemptKeyOf(rollout, item)
  const all = await readHostUpdateStatuses(context, item.hosts, targetOf(context, update))
  const failed = all.find((one) => one.state === 'failed' && one.attemptKey === attemptKey)
  if (failed !== undefined) {
    const args = { host: failed.host.name, reason: failed.detail ?? '' }
    return { state: 'failed', message: createMessage('agent-update.failed', args) }
  }
  const due = all.filter(
    ({ state, host }) => state === 'ready' || (state === 'failed' && canTakeUpdates(context.state, host)),
  )
  const isUpdating = all.some(({ state }) => state === 'updating')
  if (due.length === 0 && !isUpdating) return outcomeOf(all)
  const end = endOf(context, rollout)
  if (end !== null) return isUpdating ? runningOf(all, []) : end
  if (rollout.state !== 'running') return runningOf(all, [])
  const sent = await sendUpdates(context, rollout, {
    hosts: due.map(({ host }) => host),
    room: roomOf(all, attemptKey),
    attemptKey,
  })
  return runningOf(all, isUpdating || sent > 0 ? [] : due)
}

/** Returns an item's outcome if its rollout can never send another update, and otherwise null. */
const endOf = (context: Context, rollout: Rollout): ItemProgress | null => {
  if (rollout.state === 'cancelled')
    return { state: 'skipped', message: createMessage('rollout.item.cancelled') }
  const fault = signatureFault(context, updateOf(rollout).signed)
  return fault === null
    ? null
    : { state: 'failed', message: createMessage('agent-update.unusable', { reason: fault.message }) }
}

const runningOf = (all: readonly HostUpdateStatus[], busy: readonly HostUpdateStatus[]): ItemProgress => {
  const args = { done: all.filter(({ state }) => state === 'current').length, total: all.length }
  return busy.length === 0
    ? { state: 'running', message: createMessage('agent-update.progress', args) }
    : { state: 'running', message: createMessage('agent-update.busy', { ...args, hosts: namesOf(busy) }) }
}

/**
 * Postpones an item while all the hosts that it could update are disconnected. If the signature expires in
 * the meantime, the item is skipped instead of stopping the rollout.
 */
const obstacleOf = (context: Context, rollout: Rollout, item: RolloutItem): Obstacle | null => {
  const { state: fleet } = context
  const target = targetOf(context, updateOf(rollout))
  const hosts = item.hosts.flatMap((id) => fleet.hosts.get(id) ?? [])
  const all = hosts.map((host) => ({ host, state: plainStateOf(fleet, host, target) }))
  const offline = all.filter(({ state }) => state === 'offline')
  const isWaiting = offline.length > 0 && !all.some(({ state }) => state === 'ready')
  if (!isWaiting && item.state !== 'postponed') return null
  const fault = signatureFault(context, updateOf(rollout).signed)
  if (fault !== null)
    return { state: 'skipped', message: createMessage('agent-update.unusable', { reason: fault.message }) }
  return isWaiting
    ? { state: 'postponed', message: createMessage('agent-update.offline', { hosts: namesOf(offline) }) }
    : null
}

const isUnfinished = async (context: Context, rollout: Rollout, item: RolloutItem): Promise<boolean> => {
  const target = targetOf(context, updateOf(rollout))
  const outdated = outdatedHostsOf(context.state, item, target)
  if (outdated.length === 0) return false
  const statuses = await readHostUpdateStatuses(context, outdated, target)
  return statuses.some((one) => isUpdatable(one) && one.attemptKey !== attemptKeyOf(rollout, item))
}

export const AGENT_UPDATE_KIND: RolloutKind = {
  start: advanceItem,
  progress: advanceItem,
  obstacle: obstacleOf,
  isUnfinished,
}
