import { type HostId, say } from '@drover/protocol'
import { commit } from '../commit.ts'
import type { Context } from '../context.ts'
import {
  type CopyInput,
  type HeldSnapshot,
  type KnownCopy,
  mayAsk,
  mayTry,
  missingCopies,
} from '../core/copies/choose-copies.ts'
import { makeAction } from '../core/planner/actions/action.ts'
import { askedAmong } from '../copies/word-of.ts'
import { prunableCopies, PRUNE_TASK, retentionOf } from '../copies/prune-copies.ts'
import type { ClusterRow } from '../store/clusters.ts'
import type { OrderRow } from '../store/orders.ts'
import { wakeTask } from '../world/tasks.ts'
import { serversThatTold, toldSnapshots } from '../world/told-snapshots.ts'
import { isCopyOrder, type World } from '../world/world.ts'
import { dispatch } from './dispatch.ts'

/**
 * A host that has refused uploads is skipped until its backoff ends, because another server may have the same
 * snapshot.
 */
const isAble = ({ world, now }: Context, host: HostId): boolean =>
  world.hosts.get(host)?.state === 'active' &&
  world.live.get(host)?.online === true &&
  mayAsk(world.copyRefusals.get(host), now())

const inputOf = async (context: Context, cluster: ClusterRow): Promise<CopyInput> => {
  const { world } = context
  const retention = retentionOf(context, cluster)
  const held = toldSnapshots(world, cluster).filter(({ host }) => isAble(context, host))
  const intact = retention.copies.filter(({ damage }) => damage === undefined)
  const isHere = new Set(intact.map(({ snapshot }) => snapshot.name))
  const others = held.map(({ snapshot }) => snapshot.name).filter((one) => !isHere.has(one))
  return {
    ...retention,
    cluster: cluster.name,
    held,
    clockOf: (host) => retention.now + Math.max(0, world.live.get(host)?.clockOffsetMs ?? 0),
    asked: await askedAmong(context, cluster.name, others),
    failed: (one) => world.copyTries.get(keyOf(one))?.failed ?? 0,
  }
}

/** Marks backups as confirmed once a second server has reported the same snapshot. */
const heardTwice = (world: World, { copies }: CopyInput): readonly KnownCopy[] =>
  copies
    .filter(({ word, snapshot }) => word === 'alone' && serversThatTold(world, snapshot) > 1)
    .map((copy) => ({ ...copy, word: 'shared' }))

const keyOf = ({ snapshot }: HeldSnapshot): string =>
  `${snapshot.cluster} ${snapshot.name} ${snapshot.sha256}`

/**
 * Orders uploads of a cluster's good snapshots, newest first and one at a time. Uploads change nothing on the
 * host, so they need no plan, approval or run. This runs under the global lock, so it leaves deleting files
 * to the pruning task.
 */
export const keepCopies = async (context: Context, cluster: ClusterRow): Promise<void> => {
  const { world } = context
  const input = await inputOf(context, cluster)
  await commit(context, { copies: heardTwice(world, input) })
  if (prunableCopies(context, cluster).length > 0) wakeTask(world, PRUNE_TASK)
  const missing = missingCopies(input)
  forgetTries(context, cluster.name, new Set(missing.map(keyOf)))
  const isBusy = [...world.orders.values()].some(
    (order) => order.cluster === cluster.name && isCopyOrder(order) && order.endedAt === null,
  )
  if (isBusy) return
  const next = missing.find((one) => mayTry(world.copyTries.get(keyOf(one)), context.now()))
  if (next === undefined) return
  const { opens: _opens, ...snapshot } = next.snapshot
  const action = makeAction(['snapshot.copy', next.host], { snapshot }, say('why.snapshot.copy'))
  // Count the attempt when it is sent, so that an upload that reports success without a backup arriving also
  // backs off.
  const failed = (world.copyTries.get(keyOf(next))?.failed ?? 0) + 1
  world.copyTries.set(keyOf(next), { failed, at: context.now() })
  await dispatch(context, { cluster, run: null, actions: [action], by: 'snapshots' })
}

const FORBIDDEN: readonly string[] = ['order.policy', 'order.veto']

/** Records why a cluster's last backup upload failed, and whether its host forbids uploads. */
export const noteCopyEnd = ({ copyRefusals, copyErrors }: World, order: OrderRow): void => {
  const { cluster, host, state, endedAt } = order
  if (state.kind === 'refused' || state.kind === 'failed') copyErrors.set(cluster, state.message)
  else copyErrors.delete(cluster)
  const isForbidden = (state.kind === 'refused' || state.kind === 'failed') && FORBIDDEN.includes(state.code)
  if (!isForbidden) return void copyRefusals.delete(host)
  const failed = (copyRefusals.get(host)?.failed ?? 0) + 1
  copyRefusals.set(host, { failed, at: endedAt ?? state.at, message: state.message })
}

/** Drops the attempt counters of snapshots that are now backed up or no longer available. */
const forgetTries = ({ world }: Context, cluster: string, missing: ReadonlySet<string>): void => {
  for (const key of world.copyTries.keys())
    if (key.startsWith(`${cluster} `) && !missing.has(key)) world.copyTries.delete(key)
}
