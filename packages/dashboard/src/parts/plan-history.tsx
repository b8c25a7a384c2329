import type { ClusterOverview, PlanOutline } from '@drover/protocol'
import { pluralize, formatList, formatMessage, formatDuration } from '@drover/protocol/summary'
import { useSectionQuery, useRunChanges } from '../live/page-context.ts'
import { TableSection } from './table.tsx'
import { Time } from './text.tsx'

const COLUMNS = [['When'], ['What', 3], ['Who'], ['Duration']] as const

/** Lists a plan's actions as a phrase that can follow "This plan". */
export const describePlanActions = ({ does }: PlanOutline): string => formatList(does.map(formatMessage))

const formatRunOutcome = ({ run }: PlanOutline): string =>
  run?.state === 'done' ? formatDuration((run.endedAt ?? 0) - run.startedAt) : String(run?.state)

type Props = { readonly title: string; readonly cluster: ClusterOverview; readonly limit: number }

/** Lists a cluster's approved plans, newest first. Renders nothing if there are none. */
export const PlanHistory = ({ title, cluster: { name, run }, limit }: Props) => {
  const query = { cluster: name, approved: 'yes', limit: String(limit) } as const
  const read = useSectionQuery('forecast.list', { query }, useRunChanges(run))
  const rows = (read.value ?? []).map((plan) => ({
    key: plan.id,
    cells: () => [
      <Time at={plan.run?.startedAt ?? plan.createdAt} />,
      <a href={`/c/${plan.cluster}/plan/${plan.id}`}>{describePlanActions(plan)}</a>,
      plan.run?.approvedBy ?? plan.createdBy,
      plan.run && `${pluralize(plan.steps, 'step')}, ${formatRunOutcome(plan)}`,
    ],
  }))
  return <TableSection title={title} read={read} kind="log" isHeadHidden columns={COLUMNS} rows={rows} />
}
