import { type Effect, formatMessage, type HostId, type Plan } from '@drover/protocol'
import { findUnapprovedEffects } from './effects/compare-effects.ts'
import { formatEffects } from './effects/describe-effects.ts'
import { isDisruptive } from './planner/actions/action.ts'
import { actionsOf } from './rollouts/compare-plans.ts'
import { type DeletionReview, findUnapprovedDeletion } from './unapproved-deletions.ts'

/**
 * Returns why a run needs a person before it goes on with a plan that was made again, or null. `freeHosts`
 * were moved or added by upkeep, so they get the run's work although its approval doesn't name them.
 */
export const reviewNewPlan = (
  review: DeletionReview,
  approvedEffects: readonly Effect[],
  freeHosts: readonly HostId[],
): string | null => {
  const { plan, nameOf } = review
  const fatal = plan.findings.find(({ level }) => level === 'fatal')
  if (fatal !== undefined) return formatMessage(fatal.said)
  if (plan.adminOnly !== undefined) return `only an admin may change ${plan.adminOnly}`
  // Declaring a host lost has approved its removal.
  const effects = (plan.effects ?? []).filter(({ host }) => !host || plan.resolved.lost?.[host] === undefined)
  const unapproved = findUnapprovedEffects(effects, approvedEffects, new Set(freeHosts))
  return unapproved.length === 0
    ? findUnapprovedDeletion(review)
    : `it also ${formatEffects(unapproved, { cluster: plan.cluster, nameOf })}`
}

/** Returns the hosts on which a plan starts, stops or removes k3s. Any server may run a step for another host. */
export const hostsDisruptedBy = (plan: Plan): readonly HostId[] =>
  actionsOf(plan)
    .filter((action) => isDisruptive(action.class) || action.kind === 'k3s.start')
    .map(({ change, host }) => change ?? host)
