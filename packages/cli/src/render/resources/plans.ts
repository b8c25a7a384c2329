import { formatMessage, type PlanOutline } from '@drover/protocol'
import { formatDuration } from '@drover/protocol/summary'
import type { ResourceListing } from '../text/list-output.ts'

export const isWaitingPlan = ({ state, dryRun }: PlanOutline): boolean =>
  state === 'waiting' && dryRun !== true

const stateOf = (plan: PlanOutline): string => {
  if (plan.state === 'waiting') return isWaitingPlan(plan) ? 'waiting' : 'dry run'
  return plan.state === 'overtaken' ? 'superseded' : plan.state
}

/** Columns of `get plans`. */
export const planListing = (now: number): ResourceListing<PlanOutline> => ({
  name: ({ id }) => id,
  none: 'No plans yet. Make one: drover plan -f FILE',
  columns: [
    ['ID', ({ id }) => id],
    ['CLUSTER', ({ cluster }) => cluster],
    ['STATE', stateOf],
    ['STEPS', ({ steps }) => String(steps)],
    ['AGE', ({ createdAt }) => formatDuration(now - createdAt)],
    ['BY', ({ createdBy }) => createdBy],
    ['CHANGES', ({ does }) => does.map((message) => formatMessage(message)).join('; ') || '-'],
  ],
  wide: [
    ['RUN', ({ run }) => run?.id ?? '-'],
    ['APPROVED BY', ({ run }) => run?.approvedBy ?? '-'],
  ],
})
