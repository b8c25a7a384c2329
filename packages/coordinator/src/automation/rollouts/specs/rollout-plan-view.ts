import { setImmediate } from 'node:timers/promises'
import { formatMessage, type PlanId } from '@drover/protocol'
import type { ChangeGroup, RolloutPlan } from '@drover/protocol/rollouts'
import type { Context } from '../../../fleet/context.ts'
import { chooseWave } from '../../../core/rollouts/choose-wave.ts'
import { mayStillStart } from '../../../core/rollouts/control.ts'
import {
  isWaitingForTurn,
  type Rollout,
  type RolloutItem,
  visibleStrategyOf,
} from '../../../core/rollouts/rollout.ts'
import { obstacleOf } from '../kinds/index.ts'
import { findPlanErrors, hashOfDraft } from './draft.ts'
import { type SpecOutline, specParamsOf, openSpecRollouts } from './params.ts'
import { templatePlanOf } from './template-approval.ts'
import { parsePlanRow, readPlanRow } from '../../../store/plans.ts'
import { mapYielding } from '../../../system/map-yielding.ts'
import type { TokenScope } from '../rollout-view.ts'

type Change = { readonly item: RolloutItem; readonly outline: SpecOutline }

const groupsOf = async ({ db }: Context, changes: readonly Change[]): Promise<ChangeGroup[]> => {
  const groups = [...Map.groupBy(changes, ({ outline }) => outline.group).values()]
  const views: ChangeGroup[] = []
  for (const group of groups.toSorted((a, b) => b.length - a.length)) {
    const row = await readPlanRow(db, group[0]?.item.plan ?? '')
    const sum = (field: 'steps' | 'disruptedHosts'): number =>
      group.reduce((total, { outline }) => total + outline[field], 0)
    views.push({
      clusters: group.map(({ item }) => item.name),
      does: group[0]?.outline.does ?? [],
      diff: row === null ? [] : (parsePlanRow(row).diffs?.spec ?? null),
      steps: sum('steps'),
      disruptedHosts: sum('disruptedHosts'),
    })
    await setImmediate()
  }
  return views
}

const replacedRollouts = (
  { state }: Context,
  { id, items, state: own }: Rollout,
): RolloutPlan['replaces'] => {
  const names = new Set(items.map(({ name }) => name))
  return openSpecRollouts(state).flatMap((older) => {
    const clusters = older.items
      .filter((item) => names.has(item.name) && mayStillStart(item))
      .map(({ name }) => name)
    return own !== 'planned' || older.id === id || clusters.length === 0
      ? []
      : [{ id: older.id, state: older.state, clusters }]
  })
}

/** Predicts the canary, and says which clusters can't start now. */
const orderOf = async (
  context: Context,
  rollout: Rollout,
  changes: readonly Change[],
): Promise<Pick<RolloutPlan, 'canary' | 'postponed' | 'waiting'>> => {
  const waiting = await mapYielding(
    changes.filter(({ item }) => isWaitingForTurn(item)),
    ({ item, outline }) => ({
      item,
      isHealthy: outline.unhealthy === null,
      obstacle: obstacleOf(context, rollout, item),
    }),
  )
  const remarksOf = (state: string): RolloutPlan['waiting'] =>
    waiting.flatMap(({ item, obstacle }) =>
      obstacle?.state === state ? [{ cluster: item.name, text: formatMessage(obstacle.message) }] : [],
    )
  const wave = chooseWave(
    rollout,
    waiting.filter(({ obstacle }) => obstacle === null),
  )
  const started = rollout.items.filter(({ isCanary }) => isCanary)
  return {
    canary: (started.length > 0 || !wave.isCanary ? started : wave.items).map(({ name }) => name),
    postponed: remarksOf('postponed'),
    waiting: remarksOf('pending'),
  }
}

/** Builds the summary of a rollout of specs. With a scope, it has only that cluster. */
export const rolloutPlanView = async (
  context: Context,
  all: Rollout,
  scope: TokenScope | null,
): Promise<RolloutPlan> => {
  const rollout = { ...all, items: all.items.filter(({ uid }) => scope === null || uid === scope.uid) }
  const { id, state, items } = rollout
  const changes = items.flatMap((item) => {
    const { outline } = specParamsOf(item)
    return outline === null || item.state === 'unchanged' ? [] : [{ item, outline }]
  })
  const remarksOf = (
    textsOf: (outline: SpecOutline) => readonly (string | null)[],
  ): RolloutPlan['unhealthy'] =>
    changes.flatMap(({ item, outline }) =>
      textsOf(outline).flatMap((text) => (text === null ? [] : [{ cluster: item.name, text }])),
    )
  const replaces = replacedRollouts(context, rollout)
  const isComplete = items.length === all.items.length
  const errors = state === 'planned' && isComplete ? findPlanErrors(context.state, rollout) : []
  const rendered = scope === null ? templatePlanOf(context, rollout) : {}
  return {
    ...rendered,
    id,
    hash: hashOfDraft(rollout),
    state,
    quiet: changes.length + replaces.length + errors.length === 0 && rendered.template?.isNew !== true,
    strategy: visibleStrategyOf(rollout.strategy, scope?.name ?? null),
    groups: await groupsOf(context, changes),
    clusters: items.map((item) => ({
      name: item.name,
      file: specParamsOf(item).file,
      plan: item.plan as PlanId | null,
    })),
    unchanged: items.filter((item) => item.state === 'unchanged').map(({ name }) => name),
    ...(await orderOf(context, rollout, changes)),
    unhealthy: remarksOf(({ unhealthy }) => [unhealthy]),
    destructive: remarksOf(({ destructive }) => destructive),
    inputs: remarksOf(({ inputs }) => inputs),
    adminOnly: remarksOf(({ adminOnly }) => [adminOnly]),
    warnings: changes.flatMap(({ item, outline }) =>
      outline.warnings.map((message) => ({
        cluster: item.name,
        code: message.code,
        text: formatMessage(message),
      })),
    ),
    replaces,
    errors,
  }
}
