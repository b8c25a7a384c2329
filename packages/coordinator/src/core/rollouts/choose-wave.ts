import { waveSizeOf } from '@drover/protocol/rollouts'
import { isWaitingForTurn, type Rollout, type RolloutItem } from './rollout.ts'
import { hasPassedHealthy } from './health-gate.ts'

/** An item that could start now. */
type Candidate = { readonly item: RolloutItem; readonly isHealthy: boolean }

type Wave = { readonly items: readonly RolloutItem[]; readonly isCanary: boolean }

/**
 * The canary phase is over once any item has finished its change and the waiting time. A canary that waits
 * for another turn also counts, because it has finished both and only skipped its offline hosts.
 */
const needsCanary = ({ strategy, items }: Rollout): boolean =>
  strategy.canary !== 0 &&
  !items.some((item) => item.state === 'done' || (item.isCanary && isWaitingForTurn(item)))

/** Returns the items that the user named as the canary and that still need their change. */
export const namedCanariesOf = (rollout: Rollout): readonly RolloutItem[] => {
  const { canary } = rollout.strategy
  return typeof canary === 'number' || !needsCanary(rollout)
    ? []
    : rollout.items.filter((item) => canary.includes(item.name) && isWaitingForTurn(item))
}

const chooseCanary = (rollout: Rollout, candidates: readonly Candidate[]): readonly Candidate[] => {
  const named = namedCanariesOf(rollout)
  const isAwaited = (item: RolloutItem): boolean =>
    item.state === 'pending' && !candidates.some((candidate) => candidate.item === item)
  if (named.length > 0)
    return named.some(isAwaited) ? [] : candidates.filter(({ item }) => named.includes(item))
  const { canary } = rollout.strategy
  const count = typeof canary === 'number' ? canary : 1
  const healthy = candidates.filter(({ isHealthy }) => isHealthy)
  // An unhealthy cluster hides what the change breaks, so it is the canary only if no other one can be.
  if (healthy.length > 0) return healthy.slice(0, count)
  return rollout.items.some(isAwaited) ? [] : candidates.slice(0, count)
}

/** If only unhealthy clusters could go first, the first healthy one that turns up is a canary too. */
const needsHealthyCanary = (
  { strategy: { canary }, items }: Rollout,
  candidates: readonly Candidate[],
): boolean =>
  canary !== 0 &&
  candidates.some(({ isHealthy }) => isHealthy) &&
  !items.some((item) => hasPassedHealthy(item) || (item.isCanary && isWaitingForTurn(item)))

/** Chooses the items that start next, in the order of their names, with unhealthy ones last. */
export const chooseWave = (rollout: Rollout, candidates: readonly Candidate[]): Wave => {
  const isCanary = needsCanary(rollout) || needsHealthyCanary(rollout, candidates)
  const total = rollout.items.filter(({ state }) => state !== 'unchanged').length
  const chosen = isCanary
    ? chooseCanary(rollout, candidates)
    : candidates
        .toSorted((a, b) => Number(b.isHealthy) - Number(a.isHealthy))
        .slice(0, waveSizeOf(rollout.strategy, total))
  return { items: chosen.map(({ item }) => item), isCanary }
}
