import {
  createMessage,
  DroverError,
  type HostId,
  nextWindowOpening,
  type Plan,
  wallClockOf,
} from '@drover/protocol'
import { formatList } from '@drover/protocol/summary'
import type { Context } from '../../../fleet/context.ts'
import {
  addedActionsOf,
  changesSinceApproval,
  findUnapprovedChange,
  findUnseenWarning,
  type PlanComparison,
} from '../../../core/rollouts/compare-plans.ts'
import { commonFolderOf } from '../../../core/rollouts/common-folder.ts'
import type { ItemProgress, Obstacle, RolloutItem } from '../../../core/rollouts/rollout.ts'
import type { StoredPlan } from '../../../clusters/plans/create-plan.ts'
import { planSpec } from '../../../clusters/plans/plan-spec.ts'
import { findUndoneManualChange } from '../../policies/auto-approve.ts'
import { checkDeletions, readUnfinishedPlans } from '../../policies/review-deletions.ts'
import { hostNameOf } from '../../../fleet/state/host-name.ts'
import { isNoOpPlan } from '../../../clusters/plans/no-op-plan.ts'
import { readPlanMetadata } from '../../../store/plan-notes.ts'
import { parsePlanRow, readPlanRow } from '../../../store/plans.ts'
import {
  approveItemPlan,
  type ItemInRollout,
  itemRunProgress,
  progressOfRun,
  startItemRun,
} from '../item-run.ts'
import { applyParamsOf, currentSpecDigestOf, hasNewerSpec, specParamsOf } from '../specs/params.ts'
import { planOptionsOf } from '../specs/plan-specs.ts'
import type { RolloutKind } from './kind.ts'
import { newerRolloutObstacleOf } from '../specs/overlapping-rollouts.ts'

export const NEWER_SPEC = { state: 'skipped', message: createMessage('rollout.item.newer-spec') } as const

/**
 * An upgrade starts only inside its window. Its run would wait for the window too, but it would hold up its
 * wave, and go ahead even if the rollout has stopped by then.
 */
export const windowObstacleOf = ({ now }: Context, item: RolloutItem): Obstacle | null => {
  const { window } = specParamsOf(item)
  const clock = window === null ? null : wallClockOf(window.timeZone)
  return window === null || clock === null || nextWindowOpening(window.window, clock, now()) === null
    ? null
    : { state: 'pending', message: createMessage('rollout.item.window', window) }
}

export const readApprovedPlan = async (
  { db }: Context,
  { plan }: Pick<RolloutItem, 'plan'>,
): Promise<StoredPlan> => {
  const row = await readPlanRow(db, plan ?? '')
  if (row === null)
    throw new DroverError('resource.unknown', 'its plan no longer exists: apply its spec again')
  return { row, plan: parsePlanRow(row) }
}

/**
 * Fails an item whose plan exceeds the approval. The message carries extra arguments that its text doesn't
 * use, from which `nextStepsOf` builds the suggested commands.
 */
const notApproved = (
  { rollout, item }: ItemInRollout,
  excess: string,
  changes: readonly string[],
): ItemProgress => {
  const changed = formatList(changes)
  const message = createMessage('rollout.item.not-approved', {
    why: changes.length === 0 ? excess : `${excess}. Changed since the approval: ${changed}`,
    file: specParamsOf(item).file,
    folder: commonFolderOf(rollout.items.map((one) => specParamsOf(one).file)),
    ...(applyParamsOf(rollout).upgrade ? { upgrade: 'yes' } : {}),
    ...(changes.length === 0 ? {} : { changed }),
  })
  return { state: 'failed', message }
}

/**
 * Starts the originally approved plan, or returns null if that plan is out of date. A new plan selects hosts
 * again and may pick up a newly enrolled host, whereas the original plan can still run if its own choices
 * lead to the same steps as before.
 */
const runApprovedPlan = (
  context: Context,
  subject: ItemInRollout,
  approved: StoredPlan,
): Promise<ItemProgress | null> =>
  approveItemPlan(context, subject, approved).catch((error: unknown) => {
    if (error instanceof DroverError && ['forecast.stale', 'resource.conflict'].includes(error.code))
      return null
    throw error
  })

const findExcess = async (context: Context, comparison: PlanComparison): Promise<string | null> => {
  const { state } = context
  const { approved, fresh } = comparison
  return (
    findUnapprovedChange(comparison) ??
    (addedActionsOf(comparison).length > 0 ? findUndoneManualChange(state, fresh) : null) ??
    checkDeletions(state, fresh, [approved, ...(await readUnfinishedPlans(context, fresh.cluster))])
  )
}

const hasErrors = ({ findings }: Plan): boolean => findings.some(({ level }) => level === 'fatal')

/** Plans the approved spec again, and returns that plan only if it does no more than the user has seen. */
const planAgain = async (context: Context, subject: ItemInRollout): Promise<StoredPlan | ItemProgress> => {
  const { state, db } = context
  const { rollout, item } = subject
  const approved = await readApprovedPlan(context, item)
  const {
    spec,
    resolved: { versionWord, artifacts },
  } = approved.plan
  const { written } = await readPlanMetadata(db, approved.row.id)
  const fresh = await planSpec(
    context,
    { ...planOptionsOf(rollout), spec, versionWord, artifacts, keepsDefaults: true },
    written,
  )
  // Checked after planning, because the approval refuses the plan if the cluster changes from here on.
  if (hasNewerSpec(state, item)) return NEWER_SPEC
  if (hasErrors(fresh.plan)) return fresh
  if (isNoOpPlan(state, fresh.plan))
    return { state: 'skipped', message: createMessage('rollout.item.up-to-date') }
  const comparison = {
    approved: approved.plan,
    fresh: fresh.plan,
    estimated: specParamsOf(item).estimated,
    nameOf: (id: HostId) => hostNameOf(state, id),
  }
  const warning = findUnseenWarning(comparison)
  const excess = await findExcess(context, comparison)
  const changes = changesSinceApproval(comparison)
  if (warning !== null) return notApproved(subject, warning, changes)
  if (excess === null) return fresh
  return (await runApprovedPlan(context, subject, approved)) ?? notApproved(subject, excess, changes)
}

/** Applies a folder's spec to each cluster. */
export const APPLY_KIND: RolloutKind = {
  obstacle: (context, rollout, item) =>
    hasNewerSpec(context.state, item)
      ? NEWER_SPEC
      : (newerRolloutObstacleOf(context.state, rollout, item) ?? windowObstacleOf(context, item)),

  start: async (context, rollout, item) =>
    hasNewerSpec(context.state, item)
      ? NEWER_SPEC
      : startItemRun(context, { rollout, item }, () => planAgain(context, { rollout, item })),

  progress: async (context, rollout, item) => {
    const { state } = context
    const digest = currentSpecDigestOf(state, item.name)
    const last = state.specRuns.get(item.name)
    if (digest === null || last === undefined) return itemRunProgress(context, rollout, item)
    // A later run that applies the same spec, such as a repair, also completes the change. A drain doesn't.
    return digest === specParamsOf(item).target ? progressOfRun(context, last) : NEWER_SPEC
  },
}
