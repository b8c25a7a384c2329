import { setImmediate } from 'node:timers/promises'
import { createMessage, DroverError } from '@drover/protocol'
import { templateDraftOf } from '../../clusters/templates.ts'
import type { Context } from '../../fleet/context.ts'
import { decideRollout, itemsToObserve, withObstacles, withProgress } from '../../core/rollouts/decide.ts'
import { type ItemProgress, mapItems, type Rollout, type RolloutItem } from '../../core/rollouts/rollout.ts'
import type { Task } from '../../fleet/task.ts'
import { findItemRun, RolloutHeldError } from './item-run.ts'
import { kindOf, obstacleOf } from './kinds/index.ts'
import { observeHealth } from './observe-health.ts'
import { updateRollout } from './save-rollout.ts'
import { defineFeatureState } from '../../fleet/state/feature-state.ts'
import { observeSilences } from './observe-silences.ts'
import { withoutNewerFaults } from './specs/overlapping-rollouts.ts'

/** Starting an item mostly waits for its hosts to report, so several start at once. */
const PARALLEL_STARTS = 10

type Report = { readonly item: RolloutItem; readonly progress: ItemProgress | null }

/** The IDs of the rollouts that a task is advancing right now. */
const advancingRolloutsOf = defineFeatureState(() => new Set<string>())

/** A new cluster gets its UID when its run starts. */
const withUid = ({ state }: Context, item: RolloutItem): RolloutItem => ({
  ...item,
  uid: item.uid ?? state.clusters.get(item.cluster ?? '')?.uid ?? null,
})

/** Drops the report about an item that a user has skipped meanwhile. */
const recordReports = async (context: Context, id: string, reports: readonly Report[]): Promise<void> => {
  const byName = new Map(reports.map((report) => [report.item.name, report]))
  if (byName.size === 0) return
  await updateRollout(context, id, (rollout) =>
    mapItems(rollout, (item) => {
      const { item: asked, progress = null } = byName.get(item.name) ?? {}
      if (progress === null || asked?.state !== item.state || asked.attempt !== item.attempt) return item
      return withProgress(withUid(context, item), progress, context.now())
    }),
  )
}

/** An error that isn't about this item, such as a full disk, fails the task, which is then retried. */
const reportOf = async (
  item: RolloutItem,
  ask: () => ItemProgress | Promise<ItemProgress | undefined>,
): Promise<Report> => {
  try {
    return { item, progress: (await ask()) ?? { state: 'running' } }
  } catch (error) {
    if (error instanceof RolloutHeldError) return { item, progress: null }
    if (!(error instanceof DroverError) || error.code === 'storage.full') throw error
    return {
      item,
      progress: { state: 'failed', message: createMessage('rollout.item.error', { why: error.message }) },
    }
  }
}

const startItem = async (context: Context, rollout: Rollout, item: RolloutItem): Promise<Report> => {
  if (rollout.state === 'running') return reportOf(item, () => kindOf(rollout).start(context, rollout, item))
  const run = item.attempt > 1 ? null : await findItemRun(context, rollout, item)
  if (run !== null) return { item, progress: { state: 'running', run: run.id } }
  const message = createMessage('rollout.item.cancelled')
  return { item, progress: rollout.state === 'cancelled' ? { state: 'skipped', message } : null }
}

/** Starts the items of the current wave. Once one has failed, the others wait until the rollout is resumed. */
const startItems = async (context: Context, id: string, signal: AbortSignal): Promise<void> => {
  const tried = new Set<string>()
  for (;;) {
    const rollout = context.state.rollouts.get(id)
    if (rollout === undefined || signal.aborted) return
    if (rollout.state === 'running' && rollout.items.some(({ state }) => state === 'failed')) return
    const items = rollout.items
      .filter(({ state, name }) => state === 'starting' && !tried.has(name))
      .slice(0, PARALLEL_STARTS)
    if (items.length === 0) return
    const starts: Promise<Report>[] = []
    const errors: unknown[] = []
    for (const item of items) {
      tried.add(item.name)
      starts.push(
        startItem(context, rollout, item).catch((error: unknown) => {
          errors.push(error)
          return { item, progress: null }
        }),
      )
      await setImmediate()
    }
    await recordReports(context, id, await Promise.all(starts))
    if (errors.length > 0) throw errors[0]
    await pollItems(context, id)
  }
}

const reportsOfUndoneItems = (context: Context, rollout: Rollout): readonly Report[] => {
  const { findUndone } = kindOf(rollout)
  if (findUndone === undefined) return []
  return rollout.items
    .filter(({ state }) => state === 'verifying' || state === 'watching' || state === 'done')
    .flatMap((item) => {
      const message = findUndone(context, rollout, item)
      return message === null ? [] : [{ item, progress: { state: 'failed', message } }]
    })
}

const pollItems = async (context: Context, id: string): Promise<void> => {
  const rollout = context.state.rollouts.get(id)
  if (rollout === undefined) return
  const reports = [...reportsOfUndoneItems(context, rollout)]
  for (const item of rollout.items.filter(({ state }) => state === 'running'))
    reports.push(await reportOf(item, () => kindOf(rollout).progress(context, rollout, item)))
  await recordReports(context, id, reports)
}

/**
 * Keeps a rollout running after its last wave if some items skipped hosts. Those items are postponed, and the
 * next pass determines what they are waiting for.
 */
const withUnfinishedItems = async (context: Context, before: Rollout, after: Rollout): Promise<Rollout> => {
  const { isUnfinished } = kindOf(after)
  const isEnding = before.state === 'running' && ['done', 'postponed'].includes(after.state)
  if (isUnfinished === undefined || !isEnding) return after
  const unfinished = new Set<RolloutItem>()
  for (const item of after.items.filter(({ state }) => state === 'done'))
    if (await isUnfinished(context, after, item)) unfinished.add(item)
  if (unfinished.size === 0) return after
  return mapItems({ ...after, state: 'running', endedAt: null }, (item) =>
    unfinished.has(item) ? { ...item, state: 'postponed', wave: null, baseline: null, endedAt: null } : item,
  )
}

const decide = async (context: Context, id: string): Promise<void> => {
  const before = context.state.rollouts.get(id)
  if (before === undefined) return
  const now = context.now()
  const rollout = withObstacles(before, (item) => obstacleOf(context, before, item), now)
  const silences = observeSilences(context, rollout)
  const items = itemsToObserve(rollout, { now, silences }, templateDraftOf(rollout) === null)
  const observed = await observeHealth(context, items)
  const health = withoutNewerFaults(context.state, rollout, observed)
  const decided = decideRollout(rollout, { now, startedAt: context.startedAt, health, silences })
  const after = await withUnfinishedItems(context, before, decided)
  // If a user has changed the rollout meanwhile, the next pass decides.
  await updateRollout(context, id, (current) => (current === before ? after : current))
}

/** Takes a rollout one step further, unless another task is doing so, which would start its items twice. */
export const advanceRollout = async (context: Context, id: string, signal: AbortSignal): Promise<void> => {
  const advancingRollouts = advancingRolloutsOf(context.state)
  if (advancingRollouts.has(id)) return
  advancingRollouts.add(id)
  try {
    await pollItems(context, id)
    await decide(context, id)
    await startItems(context, id, signal)
  } finally {
    advancingRollouts.delete(id)
  }
}

/** Takes each open rollout one step further. One that throws doesn't hold up the others. */
export const advanceRollouts = async (context: Context, signal: AbortSignal): Promise<void> => {
  const errors: unknown[] = []
  for (const id of context.state.rollouts.keys())
    try {
      await advanceRollout(context, id, signal)
    } catch (error) {
      errors.push(error)
    }
  if (errors.length > 0) throw errors[0]
}

export const ROLLOUT_TASK: Task = {
  name: 'advance-rollouts',
  summary: 'Starts the waves of rollouts, and checks the clusters that they have changed',
  everyMs: 1_000,
  heldAfterRestore: true,
  run: advanceRollouts,
}
