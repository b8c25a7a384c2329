// A template's rollout only raises the targets of its clusters. `reconcile-targets.ts` brings them there.
import { createMessage, type Message } from '@drover/protocol'
import { hasLabels } from '@drover/protocol/summary'
import { labelsFromValues } from '@drover/protocol/templates'
import { mayContinue } from '../../../fleet/state/queries.ts'
import { retryRun } from '../../../clusters/control-run.ts'
import { type TemplateDraft, templateDraftOf } from '../../../clusters/templates.ts'
import type { ItemProgress, Obstacle, Rollout, RolloutItem } from '../../../core/rollouts/rollout.ts'
import { canRetryRun, hasRunStopped } from '../../../core/run/run.ts'
import { notSelected } from '../../../core/templates/assign-boxes.ts'
import { findRevision, raisedTo, type Target } from '../../../core/templates/target.ts'
import type { TemplateRevision } from '../../../core/templates/template.ts'
import { commit } from '../../../fleet/commit.ts'
import type { Context } from '../../../fleet/context.ts'
import type { FleetState } from '../../../fleet/state/fleet-state.ts'
import { hostNameOf } from '../../../fleet/state/host-name.ts'
import type { RunRow } from '../../../store/runs.ts'
import { progressOfRun } from '../item-run.ts'
import { commonObstacleOf, requiredHostsOf } from '../obstacles.ts'
import { newerRolloutObstacleOf } from '../specs/overlapping-rollouts.ts'
import { isTargetOverridden, specParamsOf } from '../specs/params.ts'
import { targetFailuresOf } from '../specs/target-failures.ts'
import { NEWER_SPEC, readApprovedPlan, windowObstacleOf } from './apply.ts'
import type { RolloutKind } from './kind.ts'

const revisionOf = (rollout: Rollout): TemplateRevision =>
  (templateDraftOf(rollout) as TemplateDraft).revision

/** A template leaves a host alone that has lost its labels since the approval. */
const findUnselectedHost = (
  state: FleetState,
  { select }: TemplateRevision,
  item: RolloutItem,
): Message | null => {
  const [id] = requiredHostsOf(state, item)
  if (id === undefined) return null
  const host = state.hosts.get(id)
  if (host === undefined) return createMessage('host.removed', { host: hostNameOf(state, id) })
  return hasLabels(host.labels, select) ? null : notSelected(host, select)
}

const skipReasonOf = (state: FleetState, rollout: Rollout, item: RolloutItem): Message | null => {
  const { name: template, revision } = revisionOf(rollout)
  const record = state.templates.get(template)
  if (isTargetOverridden(state, item.name, { template, revision, base: specParamsOf(item).base }))
    return NEWER_SPEC.message
  if (rollout.state === 'cancelled') return createMessage('rollout.item.cancelled')
  if (rollout.state !== 'planned' && findRevision(record, revision) === undefined)
    return createMessage('rollout.item.newer-rollout', { other: record?.rollout ?? '' })
  return findUnselectedHost(state, revisionOf(rollout), item)
}

/** A box that can't reach its target is postponed, so that the others go on. */
const blockOf = (state: FleetState, { id }: Rollout, { name }: RolloutItem): Obstacle | null => {
  const failure = targetFailuresOf(state).get(name)
  return failure?.rollout === id
    ? { state: 'postponed', message: createMessage('template.box.plan-error', { why: failure.message }) }
    : null
}

const ownObstacleOf = (state: FleetState, rollout: Rollout, item: RolloutItem): Obstacle | null => {
  const message = skipReasonOf(state, rollout, item)
  if (message !== null) return { state: 'skipped', message }
  return newerRolloutObstacleOf(state, rollout, item) ?? blockOf(state, rollout, item)
}

const targetOf = ({ targets }: FleetState, { id }: Rollout, { name }: RolloutItem): Target | undefined => {
  const { current, previous } = targets.get(name) ?? {}
  return [current, previous].find((target) => target?.rollout === id) ?? undefined
}

const raiseTarget = async (context: Context, rollout: Rollout, item: RolloutItem): Promise<void> => {
  const { resolved } = (await readApprovedPlan(context, item)).plan
  const { name: template, revision } = revisionOf(rollout)
  const { name: cluster, plan } = item
  const labels = labelsFromValues(resolved.template?.values ?? {})
  const { base } = specParamsOf(item)
  const target = {
    template,
    revision,
    host: resolved.seed,
    labels,
    base,
    rollout: rollout.id,
    plan,
    isApplied: false,
  }
  await context.withLock(() =>
    commit(context, { targets: [{ cluster, target: raisedTo(target, context.state.targets.get(cluster)) }] }),
  )
  targetFailuresOf(context.state).delete(cluster)
}

/** If no box at all can take a revision, its rollout must not look successful. */
const isEveryBoxBlocked = (state: FleetState, rollout: Rollout): boolean =>
  rollout.items.every(
    (item) => ['unchanged', 'skipped'].includes(item.state) || blockOf(state, rollout, item) !== null,
  )

/** A box that the revision has failed on keeps its turn, because a new turn would take a new baseline. */
const waitOf = (context: Context, rollout: Rollout, item: RolloutItem): Obstacle | null => {
  const obstacle = commonObstacleOf(context, item)
  const keepsTurn = Object.hasOwn(templateDraftOf(rollout)?.failed ?? {}, item.name)
  return keepsTurn && obstacle?.state === 'postponed' ? { ...obstacle, state: 'pending' } : obstacle
}

const progressBeforeRun = (context: Context, rollout: Rollout, item: RolloutItem): ItemProgress => {
  const obstacle = ownObstacleOf(context.state, rollout, item) ?? waitOf(context, rollout, item)
  if (obstacle === null)
    return targetOf(context.state, rollout, item) === undefined ? NEWER_SPEC : { state: 'running' }
  const { state, message } = obstacle
  if (state === 'postponed' && isEveryBoxBlocked(context.state, rollout)) return { state: 'failed', message }
  return state === 'pending' ? { state: 'running', message } : { state, message }
}

/** Whoever may pause one box's run must not hold up the others. Only the canary is waited for. */
const progressOfBoxRun = (context: Context, { isCanary }: RolloutItem, run: RunRow): ItemProgress =>
  run.state.kind === 'paused' && !isCanary
    ? { state: 'postponed', run: run.id, message: createMessage('rollout.item.run-paused', { run: run.id }) }
    : progressOfRun(context, run)

const progressOfSpecRun = (context: Context, rollout: Rollout, item: RolloutItem): ItemProgress => {
  const run = context.state.specRuns.get(item.name)
  const applied = context.state.clusters.get(item.name)?.resolved.template
  if (run === undefined || applied === undefined)
    return { state: 'skipped', message: createMessage('rollout.item.deleted') }
  const wanted = revisionOf(rollout)
  const isCurrent =
    applied.name === wanted.name && applied.revision === wanted.revision && applied.isEdited !== true
  return isCurrent ? progressOfBoxRun(context, item, run) : NEWER_SPEC
}

export const TEMPLATE_KIND: RolloutKind = {
  obstacle: (context, rollout, item) =>
    ownObstacleOf(context.state, rollout, item) ?? windowObstacleOf(context, item),

  start: async (context, rollout, item) => {
    const { state } = context
    const message = skipReasonOf(state, rollout, item)
    if (message !== null) return { state: 'skipped', message }
    const run = targetOf(state, rollout, item)?.isApplied === true ? state.specRuns.get(item.name) : undefined
    if (run !== undefined && canRetryRun(run) && mayContinue(state, run)) await retryRun(context, run)
    else if (run === undefined || hasRunStopped(run)) await raiseTarget(context, rollout, item)
    return { state: 'running' }
  },

  // An item that started before 0.26.0 has a run, but no target.
  progress: (context, rollout, item) =>
    (targetOf(context.state, rollout, item)?.isApplied ?? item.run !== null)
      ? progressOfSpecRun(context, rollout, item)
      : progressBeforeRun(context, rollout, item),
}
