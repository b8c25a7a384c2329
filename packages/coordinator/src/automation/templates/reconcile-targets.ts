// Brings each cluster of a template to its target whenever it is online, and creates those of admitted hosts.
import { isDeepStrictEqual } from 'node:util'
import { createMessage, DroverError, errorMessageOf } from '@drover/protocol'
import { findClusterItem } from '../../clusters/auto-patch/release-rollouts.ts'
import { approvePlan } from '../../clusters/plans/approve-plan.ts'
import type { StoredPlan } from '../../clusters/plans/create-plan.ts'
import { isNoOpPlan } from '../../clusters/plans/no-op-plan.ts'
import { newItem } from '../../core/rollouts/rollout.ts'
import { specHoldOf } from '../../core/run/purpose.ts'
import {
  type ClusterTarget,
  decideTarget,
  followingRevision,
  NO_TARGET,
  type TargetAction,
  type TargetOfCluster,
  withdrawn,
} from '../../core/templates/target.ts'
import { commit } from '../../fleet/commit.ts'
import type { Context } from '../../fleet/context.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { isDbRestoreUnconfirmed } from '../../fleet/state/recovery.ts'
import { nextFailure } from '../../fleet/task-runner.ts'
import type { Task } from '../../fleet/task.ts'
import { approverOf, originOf, RolloutHeldError } from '../rollouts/item-run.ts'
import { commonObstacleOf } from '../rollouts/obstacles.ts'
import { isTargetOverridden } from '../rollouts/specs/params.ts'
import { handOversFor } from '../rollouts/specs/pending-hand-overs.ts'
import { targetFailuresOf } from '../rollouts/specs/target-failures.ts'
import type { AppliedChange, HeldSetting } from '../../core/templates/applied-changes.ts'
import { changesAfter, findHold, readBaseline, readHeldSettings } from './held-settings.ts'
import { newBoxTargetsOf } from './new-boxes.ts'
import { hostOfTarget, planTarget } from './plan-target.ts'
import { proveRevision } from './prove-revision.ts'
import { openRolloutsOf, templateDraftOf } from '../../clusters/templates.ts'

/** Planning mostly waits for the host's report, so several start at once. */
const PARALLEL_STARTS = 10

const openTargetsOf = ({ targets }: FleetState): readonly TargetOfCluster[] => {
  const open: TargetOfCluster[] = []
  for (const [cluster, { current }] of targets)
    if (current?.isApplied === false) open.push({ cluster, target: current })
  return open
}

const actionFor = (state: FleetState, { cluster, target }: TargetOfCluster): TargetAction => {
  const rollout = state.rollouts.get(target.rollout ?? '')
  const item = rollout && findClusterItem(rollout, cluster)
  return decideTarget(target, {
    record: state.templates.get(target.template),
    turn: rollout && item && { rollout, item },
    isHeld: openRolloutsOf(state, target.template).some(
      (open) =>
        templateDraftOf(open)?.revision.revision === target.revision &&
        ['paused', 'stopped'].includes(open.state),
    ),
    isOverridden: isTargetOverridden(state, cluster, target),
  })
}

const withdrawTargets = (context: Context): Promise<void> =>
  context.withLock(() => {
    const { state } = context
    const targets = openTargetsOf(state)
      .filter((subject) => actionFor(state, subject) === 'withdraw')
      .map(({ cluster }) => ({ cluster, target: withdrawn(state.targets.get(cluster) ?? NO_TARGET) }))
    return commit(context, { targets })
  })

/** A new box's target is stored only together with its cluster. */
const isNewBox = (state: FleetState, { cluster, target }: TargetOfCluster): boolean =>
  target.rollout === null && !state.clusters.has(cluster)

/** Only a reviewed plan replaces a run that has stopped. */
const isAvailable = (context: Context, { cluster, target }: TargetOfCluster): boolean =>
  commonObstacleOf(context, newItem({ name: cluster, cluster, hosts: [target.host] })) === null &&
  (target.plan !== null || specHoldOf(context.state.specRuns.get(cluster)) === null)

/** Planning takes seconds, in which a user may have paused the rollout or changed the host. */
const assertStillDue = (context: Context, subject: TargetOfCluster): void => {
  const { state } = context
  const isDue = isNewBox(state, subject)
    ? newBoxTargetsOf(state, subject.target.template).some((one) => isDeepStrictEqual(one, subject))
    : state.targets.get(subject.cluster)?.current === subject.target && actionFor(state, subject) === 'apply'
  if (!isDue || !isAvailable(context, subject) || isDbRestoreUnconfirmed(state)) throw new RolloutHeldError()
}

const appliedTargetOf = (
  state: FleetState,
  subject: TargetOfCluster,
  baseline: AppliedChange['baseline'],
): ClusterTarget => {
  const { cluster, target } = subject
  const { handOvers } = state.targets.get(cluster) ?? NO_TARGET
  const changes = changesAfter(state, subject, baseline)
  const applied = { current: { ...target, isApplied: true }, previous: null, handOvers, changes }
  const newest = state.templates.get(target.template)?.current
  const host = hostOfTarget(state, subject)
  if (newest === undefined || host === undefined) return applied
  // A box on an earlier revision manages the add-ons that the newest one hands over.
  const next = { ...applied, handOvers: [...new Set([...handOvers, ...handOversFor(newest, host)])] }
  return isNewBox(state, subject) ? followingRevision(next, newest.revision) : next
}

const applyPlan = async (
  context: Context,
  subject: TargetOfCluster,
  { row, plan }: StoredPlan,
): Promise<void> => {
  const { state } = context
  const { cluster } = subject
  const { template: name, revision } = subject.target
  const check = (): void => assertStillDue(context, subject)
  const baseline = await readBaseline(context, subject)
  const target = (): ClusterTarget => appliedTargetOf(state, subject, baseline)
  if (state.clusters.has(cluster) && isNoOpPlan(state, plan))
    return context.withLock(() => {
      check()
      return commit(context, { targets: [{ cluster, target: target() }] })
    })
  const isNew = isNewBox(state, subject)
  const rollout = state.rollouts.get(subject.target.rollout ?? '')
  const approver =
    rollout === undefined
      ? ({ by: `template ${name}`, origin: `template/${name}` } as const)
      : { by: approverOf(rollout), origin: originOf(rollout) }
  const run = await approvePlan(context, { row, hash: row.hash, ...approver, check, target })
  const host = hostOfTarget(state, subject)?.name ?? ''
  const said = createMessage('template.created', { name, cluster, host, revision })
  if (isNew) await context.emitEvent({ at: context.now(), cluster, host, run: run.id, said })
}

/** Returns why a cluster can't reach its target, or null. One box's error must not end the task. */
const tryTarget = async (context: Context, subject: TargetOfCluster): Promise<string | null> => {
  try {
    const planned = await planTarget(context, subject)
    if (typeof planned === 'string') return planned
    await applyPlan(context, subject, planned)
    return null
  } catch (error) {
    if (error instanceof RolloutHeldError) return null
    if (!(error instanceof DroverError))
      context.log.error({ error, cluster: subject.cluster }, "target couldn't be planned")
    else if (error.code === 'storage.full') throw error
    return errorMessageOf(error)
  }
}

const inputOf = ({ target }: TargetOfCluster): string => JSON.stringify(target)

const recordOutcome = async (
  context: Context,
  subject: TargetOfCluster,
  why: string | null,
): Promise<void> => {
  const { cluster, target } = subject
  const failures = targetFailuresOf(context.state)
  // A plan fails if its box is switched off meanwhile, which needs no person.
  if (why === null || !isAvailable(context, subject)) return void failures.delete(cluster)
  const before = failures.get(cluster)
  failures.set(cluster, {
    ...nextFailure(before, why, context.now()),
    input: inputOf(subject),
    rollout: target.rollout,
  })
  if (before?.message === why) return
  const host = hostOfTarget(context.state, subject)?.name ?? ''
  const code = context.state.clusters.has(cluster) ? 'template.change-blocked' : 'template.blocked'
  await context.emitEvent({
    at: context.now(),
    host,
    said: createMessage(code, { name: target.template, host, why }),
  })
}

const reconcileTarget = async (
  context: Context,
  subject: TargetOfCluster,
  held: readonly HeldSetting[],
): Promise<void> => {
  const hold = findHold(context.state, held, subject)
  if (hold === null) await recordOutcome(context, subject, await tryTarget(context, subject))
  else if (hold.why !== null) await recordOutcome(context, subject, hold.why)
}

const isDue = (context: Context, subject: TargetOfCluster): boolean => {
  const failure = targetFailuresOf(context.state).get(subject.cluster)
  const action = isNewBox(context.state, subject) ? 'apply' : actionFor(context.state, subject)
  const isWanted = action === 'apply' || (action === 'check' && failure !== undefined)
  return isWanted && context.now() >= (failure?.retryAt ?? 0) && isAvailable(context, subject)
}

const reconcileTargets = async (context: Context, signal: AbortSignal): Promise<void> => {
  const { state } = context
  for (const record of state.templates.values()) await proveRevision(context, record)
  await withdrawTargets(context)
  const open = [
    ...openTargetsOf(state),
    ...[...state.templates.keys()].flatMap((name) => newBoxTargetsOf(state, name)),
  ]
  const inputs = new Set(open.map(inputOf))
  const failures = targetFailuresOf(state)
  for (const [cluster, { input }] of failures) if (!inputs.has(input)) failures.delete(cluster)
  const held = new Map<string, readonly HeldSetting[]>()
  for (let at = 0; at < open.length && !signal.aborted; at += PARALLEL_STARTS) {
    const due = open.slice(at, at + PARALLEL_STARTS).filter((subject) => isDue(context, subject))
    for (const { target } of due)
      if (!held.has(target.template))
        held.set(target.template, await readHeldSettings(context, target.template))
    await Promise.all(
      due.map((subject) => reconcileTarget(context, subject, held.get(subject.target.template) ?? [])),
    )
  }
}

export const TEMPLATE_TASK: Task = {
  // The name is a released label of the metrics.
  name: 'create-template-clusters',
  summary: "Brings a template's clusters to their targets, and creates one on each admitted host",
  everyMs: 5_000,
  heldAfterRestore: true,
  run: reconcileTargets,
}
