import { formatNameList, type PlanResponse, type RunResponse } from '@drover/protocol'
import { countDoneSteps, formatDuration, pluralize } from '@drover/protocol/summary'

const nextCommand = ({ cluster, phases, diffs }: PlanResponse): string => {
  const reasons = phases.flatMap(({ lines }) => lines.map(({ why }) => why.code))
  // A plan without steps may be a deletion too, after which the cluster's name is unknown.
  if (reasons.length === 0) return 'drover status'
  if (reasons.includes('why.delete') || reasons.includes('why.release')) return 'drover get hosts'
  return diffs?.spec === null
    ? `drover kubeconfig ${cluster} > ${cluster}.kubeconfig`
    : `drover status ${cluster}`
}

/** Renders the result of a run that is done, and the command that usually follows it. */
export const runResultLines = (run: RunResponse, plan: PlanResponse): readonly string[] => {
  const took = formatDuration((run.endedAt ?? run.startedAt) - run.startedAt)
  const left = run.left ?? []
  return [
    `Done: ${pluralize(countDoneSteps(run), 'step')} in ${took}.`,
    ...(left.length === 0
      ? []
      : [`Unreachable, and will catch up when they reconnect: ${formatNameList(left)}`]),
    `Next: ${nextCommand(plan)}`,
  ]
}
