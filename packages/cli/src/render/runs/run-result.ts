import { formatNameList, type PlanResponse, type RunResponse } from '@drover/protocol'
import { countDoneSteps, formatDuration, pluralize } from '@drover/protocol/summary'

const isBringUp = ({ phases, diffs }: PlanResponse): boolean => diffs?.spec === null && phases.length > 0

const nextCommand = (plan: PlanResponse): string => {
  const { cluster, phases } = plan
  const reasons = phases.flatMap(({ lines }) => lines.map(({ why }) => why.code))
  // A plan without steps may be a deletion too, after which the cluster's name is unknown.
  if (reasons.length === 0) return 'drover status'
  if (reasons.includes('why.delete') || reasons.includes('why.release')) return 'drover get hosts'
  if (reasons.includes('why.packages.upgrade')) return `drover get os-updates ${cluster}`
  return isBringUp(plan) ? `drover kubeconfig ${cluster} --merge` : `drover status ${cluster}`
}

/** Renders the result of a run that is done, and the command that usually follows it. */
export const runResultLines = (run: RunResponse, plan: PlanResponse): readonly string[] => {
  const took = formatDuration((run.endedAt ?? run.startedAt) - run.startedAt)
  const left = run.left ?? []
  return [
    `Done: ${pluralize(countDoneSteps(run), 'step')} in ${took}.${isBringUp(plan) ? ` ${plan.cluster} is ready.` : ''}`,
    ...(left.length === 0
      ? []
      : [`Unreachable, and will catch up when they reconnect: ${formatNameList(left)}`]),
    `Next: ${nextCommand(plan)}`,
  ]
}
