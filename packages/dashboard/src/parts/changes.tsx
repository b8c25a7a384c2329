import type { Outline } from '@drover/protocol'
import { count, listed, render, span } from '@drover/protocol/say'
import { Part } from './part.tsx'
import { Table } from './table.tsx'
import { Time } from './text.tsx'

/** Lists a plan's actions as a phrase that can follow "This plan". */
export const doesOf = ({ does }: Outline): string => listed(does.map(render))

const endOf = ({ run }: Outline): string =>
  run?.state === 'done' ? span((run.endedAt ?? 0) - run.startedAt) : String(run?.state)

/** Lists approved plans, newest first. Renders nothing if there are none. */
export const Changes = ({
  title,
  plans,
}: {
  readonly title: string
  readonly plans: readonly Outline[] | null
}) =>
  plans !== null &&
  plans.length > 0 && (
    <Part title={title}>
      <Table
        kind="log"
        isHeadHidden
        columns={[['When'], ['What', 3], ['Who'], ['Duration']]}
        rows={plans.map((plan) => ({
          key: plan.id,
          cells: () => [
            <Time at={plan.run?.startedAt ?? plan.createdAt} />,
            <a href={`/c/${plan.cluster}/plan/${plan.id}`}>{doesOf(plan)}</a>,
            plan.run?.approvedBy,
            `${count(plan.steps, 'step')}, ${endOf(plan)}`,
          ],
        }))}
      />
    </Part>
  )
