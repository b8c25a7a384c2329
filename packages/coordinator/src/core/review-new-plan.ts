import { type Action, formatMessage, type HostId, type Plan } from '@drover/protocol'
import { isDisruptive } from './planner/actions/action.ts'
import { actionsOf, describeAction } from './rollouts/compare-plans.ts'
import { type DeletionReview, findUnapprovedDeletion } from './unapproved-deletions.ts'

/** Any server can run a step for another host's Node or etcd member. */
const subjectOf = ({ change, host }: Action): HostId => change ?? host

/** Other steps only write what the approved spec says. */
const disruptionsOf = (plan: Plan): readonly Action[] =>
  actionsOf(plan).filter((action) => isDisruptive(action.class))

export const hostsDisruptedBy = (plan: Plan): readonly HostId[] => disruptionsOf(plan).map(subjectOf)

const workOf = (action: Action): string => `${action.kind}@${subjectOf(action)}`

/**
 * Returns why a run needs a person before it goes on with a plan that was made again, or null. `freeHosts`
 * may get steps that its `approved` plans lack.
 */
export const reviewNewPlan = (review: DeletionReview, freeHosts: readonly HostId[]): string | null => {
  const { plan, approved, nameOf } = review
  const fatal = plan.findings.find(({ level }) => level === 'fatal')
  if (fatal !== undefined) return formatMessage(fatal.said)
  if (plan.adminOnly !== undefined) return `only an admin may change ${plan.adminOnly}`
  const known = new Set(approved.flatMap(disruptionsOf).map(workOf))
  const step = disruptionsOf(plan).find(
    (one) => !known.has(workOf(one)) && !freeHosts.includes(subjectOf(one)),
  )
  return step === undefined
    ? findUnapprovedDeletion(review)
    : `it would also ${describeAction(step, nameOf(step.host))}`
}
