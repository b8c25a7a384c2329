import type { PlanResponse } from '@drover/protocol'
import { pluralize } from '@drover/protocol/summary'

/** Returns true if the plan has an error that approval can't override. */
export const hasFatalFinding = ({ findings }: PlanResponse): boolean =>
  findings.some(({ level }) => level === 'fatal')

/**
 * Explains why a plan has no steps: there is nothing to do, errors prevented planning, or its only effect is
 * to supersede a plan approved earlier.
 */
export const noStepsReason = (plan: PlanResponse): string => {
  if (hasFatalFinding(plan)) return 'There are no steps: see the errors.'
  return plan.quiet
    ? 'Nothing to do: the cluster matches its spec.'
    : 'No steps: the hosts already match this spec. Approving it replaces what was approved before, so a run or deletion that is still in progress ends.'
}

/** Describes what Drover does when a step fails. Approving the plan approves this too. */
export const failurePolicyLines = (plan: PlanResponse): readonly string[] => {
  if (hasFatalFinding(plan)) return []
  return [
    `A failed step is undone and retried up to ${pluralize(plan.retries, 'time')}, then needs attention.`,
    ...(plan.removesLearner
      ? ["A server lost before it's a voter is removed from etcd, so the next can join."]
      : []),
  ]
}
