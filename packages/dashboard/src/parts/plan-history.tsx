import type { PlanOutline } from '@drover/protocol'
import { pluralize, formatList, formatMessage, formatDuration } from '@drover/protocol/summary'
import { Section } from './section.tsx'
import { Table } from './table.tsx'
import { Time } from './text.tsx'

/** Lists a plan's actions as a phrase that can follow "This plan". */
export const describePlanActions = ({ does }: PlanOutline): string => formatList(does.map(formatMessage))

const formatRunOutcome = ({ run }: PlanOutline): string =>
  run?.state === 'done' ? formatDuration((run.endedAt ?? 0) - run.startedAt) : String(run?.state)

/** Lists approved plans, newest first. Renders nothing if there are none. */
export const PlanHistory = ({
  title,
  plans,
}: {
  readonly title: string
  readonly plans: readonly PlanOutline[] | null
}) =>
  plans !== null &&
  plans.length > 0 && (
    <Section title={title}>
      <Table
        kind="log"
        isHeadHidden
        columns={[['When'], ['What', 3], ['Who'], ['Duration']]}
        rows={plans.map((plan) => ({
          key: plan.id,
          cells: () => [
            <Time at={plan.run?.startedAt ?? plan.createdAt} />,
            <a href={`/c/${plan.cluster}/plan/${plan.id}`}>{describePlanActions(plan)}</a>,
            plan.run?.approvedBy,
            `${pluralize(plan.steps, 'step')}, ${formatRunOutcome(plan)}`,
          ],
        }))}
      />
    </Section>
  )
