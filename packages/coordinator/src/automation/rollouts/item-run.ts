import { createMessage, formatMessage } from '@drover/protocol'
import type { Context } from '../../fleet/context.ts'
import { isWindowWait } from '../../core/planner/upgrade/maintenance-window.ts'
import type { ItemProgress, Rollout, RolloutItem } from '../../core/rollouts/rollout.ts'
import type { RunOrigin } from '../../core/run/purpose.ts'
import { canRetryRun } from '../../core/run/run.ts'
import { retryRun } from '../../clusters/control-run.ts'
import { approvePlan } from '../../clusters/plans/approve-plan.ts'
import type { StoredPlan } from '../../clusters/plans/create-plan.ts'
import { mayContinue } from '../../fleet/state/queries.ts'
import { isDbRestoreUnconfirmed } from '../../fleet/state/recovery.ts'
import { readRuns, type RunRow } from '../../store/runs.ts'
import { commonObstacleOf } from './obstacles.ts'
import { awaitsReturn } from '../../core/run/absence.ts'

export type ItemInRollout = { readonly rollout: Rollout; readonly item: RolloutItem }

export const originOf = ({ id, kind }: Rollout): RunOrigin =>
  kind === 'auto-patch' ? `auto-patch/${id}` : `rollout/${id}`

export const approverOf = ({ id, approvedBy, createdBy }: Rollout): string =>
  `${approvedBy ?? createdBy} (rollout ${id})`

/** Returns the last run that the rollout has started for an item, or null. */
export const findItemRun = async (
  { db, state }: Pick<Context, 'db' | 'state'>,
  rollout: Rollout,
  item: RolloutItem,
): Promise<RunRow | null> => {
  const last = state.runs.get(item.name)
  const origin = originOf(rollout)
  if (last?.origin === origin) return last
  return (await readRuns(db, { cluster: item.name, origin, limit: 1 }))[0] ?? null
}

/** Approves a plan in the rollout's name. */
export const approveItemPlan = async (
  context: Context,
  { rollout, item }: ItemInRollout,
  { row }: Pick<StoredPlan, 'row'>,
): Promise<ItemProgress> => {
  const check = (): void => {
    // Planning takes seconds, in which a user may have paused the rollout or skipped the item.
    const current = context.state.rollouts.get(rollout.id)
    const isStarting = current?.items.some(({ name, state }) => name === item.name && state === 'starting')
    const isHeld = isDbRestoreUnconfirmed(context.state) || commonObstacleOf(context, item) !== null
    if (current?.state !== 'running' || isStarting !== true || isHeld) throw new RolloutHeldError()
  }
  const by = approverOf(rollout)
  const origin = originOf(rollout)
  const run = await approvePlan(context, { row, hash: row.hash, by, origin, check })
  return { state: 'running', run: run.id }
}

/** Thrown when a rollout is held while an item starts. The item starts again once the rollout continues. */
export class RolloutHeldError extends Error {
  override readonly name = 'RolloutHeldError'
}

/** Follows or retries an item's run. Returns null if a later attempt needs a new run. */
const continueRun = async (
  context: Context,
  item: RolloutItem,
  run: RunRow,
): Promise<ItemProgress | null> => {
  if (item.attempt > 1 && run.state.kind !== 'done') {
    if (!mayContinue(context.state, run)) return null
    if (canRetryRun(run)) await retryRun(context, run)
  }
  return { state: 'running', run: run.id }
}

/**
 * Implements `start` for a rollout kind that starts runs; `plan` returns either the plan to approve or the
 * item's outcome. On a later attempt, a stopped run is retried. The item is planned again if another run has
 * replaced that, or if the item's run is done and `hasMoreWork` is set.
 */
export const startItemRun = async (
  context: Context,
  { rollout, item, hasMoreWork = false }: ItemInRollout & { readonly hasMoreWork?: boolean },
  plan: () => Promise<StoredPlan | ItemProgress>,
): Promise<ItemProgress> => {
  const run = await findItemRun(context, rollout, item)
  const isUsedUp = run === null || (hasMoreWork && run.state.kind === 'done')
  const continued = isUsedUp ? null : await continueRun(context, item, run)
  if (continued !== null) return continued
  const obstacle = commonObstacleOf(context, item)
  if (obstacle?.state === 'pending') throw new RolloutHeldError()
  if (obstacle !== null) return { ...obstacle, state: obstacle.state }
  const planned = await plan()
  if ('state' in planned) return planned
  return approveUnlessFatal(context, { rollout, item }, planned)
}

const approveUnlessFatal = async (
  context: Context,
  subject: ItemInRollout,
  planned: StoredPlan,
): Promise<ItemProgress> => {
  const fatal = planned.plan.findings.find(({ level }) => level === 'fatal')
  if (fatal === undefined) return approveItemPlan(context, subject, planned)
  return {
    state: 'failed',
    message: createMessage('rollout.item.plan-error', { why: formatMessage(fatal.said) }),
  }
}

/** Converts the state of a run to the progress of its item. */
export const progressOfRun = ({ state: fleet }: Pick<Context, 'state'>, row: RunRow): ItemProgress => {
  const { id: run, state, cluster } = row
  if (state.kind === 'done') return { state: 'done', run }
  if (state.kind === 'superseded')
    return { state: 'failed', run, message: createMessage('rollout.item.replaced', { run: state.by }) }
  if (state.kind === 'cancelled')
    return { state: 'failed', run, message: createMessage('rollout.item.run-cancelled', { who: state.by }) }
  if (state.kind === 'paused')
    return { state: 'running', run, message: createMessage('rollout.item.run-paused', { run }) }
  if (awaitsReturn(row)) return { state: 'running', run, message: createMessage('rollout.item.silent') }
  if ('said' in state)
    return {
      state: 'failed',
      run,
      message: createMessage('rollout.item.run-failed', { why: formatMessage(state.said) }),
    }
  const window = fleet.plans.get(cluster)?.waits.find(isWindowWait)
  return { state: 'running', run, ...(window === undefined ? {} : { message: window.reason }) }
}

/** Implements `progress` for a kind that uses `startItemRun`. */
export const itemRunProgress = async (
  context: Context,
  rollout: Rollout,
  item: RolloutItem,
): Promise<ItemProgress> => {
  const run = await findItemRun(context, rollout, item)
  return run === null || !context.state.clusters.has(run.cluster)
    ? { state: 'skipped', message: createMessage('rollout.item.deleted') }
    : progressOfRun(context, run)
}
