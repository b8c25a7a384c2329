import { createMessage, type PlanId } from '@drover/protocol'
import { ITEM_STATES, type RolloutResponse, type RolloutSummary } from '@drover/protocol/rollouts'
import { type Rollout, visibleStrategyOf } from '../../core/rollouts/rollout.ts'
import type { CountedRollout } from '../../store/rollouts.ts'

/** The one cluster that a token is limited to. */
export type TokenScope = { readonly name: string; readonly uid: string }

/**
 * Hides the names of other clusters from a cluster-scoped token. The title may name other clusters, so it is
 * shown only if the rollout was created with the same scope.
 */
const limitedTo = (rollout: CountedRollout, { name, uid }: TokenScope): CountedRollout => {
  const { id, kind, message, strategy } = rollout
  const own = rollout.state === 'running' ? null : message
  const isElsewhere = message?.code === 'rollout.stopped' && message.args['name'] !== name
  return {
    ...rollout,
    title: rollout.scope === uid ? rollout.title : kind,
    strategy: visibleStrategyOf(strategy, name),
    message: isElsewhere ? createMessage('rollout.stopped.elsewhere', { id }) : own,
  }
}

export const rolloutSummaryView = (
  counted: CountedRollout,
  scope: TokenScope | null = null,
): RolloutSummary => {
  const rollout = scope === null ? counted : limitedTo(counted, scope)
  const counts = Object.fromEntries(ITEM_STATES.map((state) => [state, rollout.counts[state] ?? 0]))
  return {
    id: rollout.id,
    kind: rollout.kind,
    title: rollout.title,
    state: rollout.state,
    message: rollout.message,
    strategy: rollout.strategy,
    wave: rollout.wave,
    waitEndsAt: rollout.waitEndsAt,
    counts: counts as RolloutSummary['counts'],
    createdBy: rollout.createdBy,
    createdAt: rollout.createdAt,
    approvedBy: rollout.approvedBy,
    endedAt: rollout.endedAt,
  }
}

/** Builds the API response for a rollout. With a scope, it has only that cluster's item. */
export const rolloutView = (rollout: Rollout, scope: TokenScope | null = null): RolloutResponse => {
  const items = rollout.items.filter(({ uid }) => scope === null || uid === scope.uid)
  const counts: Record<string, number> = {}
  for (const { state } of items) counts[state] = (counts[state] ?? 0) + 1
  return {
    ...rolloutSummaryView({ ...rollout, counts }, scope),
    items: items.map(({ name, cluster, state, wave, isCanary, message, plan, run, startedAt, endedAt }) => ({
      name,
      cluster,
      state,
      wave,
      isCanary,
      message,
      plan: plan as PlanId | null,
      run,
      startedAt,
      endedAt,
    })),
  }
}
