import {
  buildPlanStepGroups,
  formatMessage,
  formatNameList,
  type PlanResponse,
  type PlanStepGroup,
  type RunResponse,
} from '@drover/protocol'
import { formatDuration } from '@drover/protocol/summary'
import { joinLines, sanitizeText } from '../../sanitize-text.ts'
import { alignAndIndentRows, failureOutputLines, runHeaderLines, runWaitLines } from './run.ts'
import { wrapLines } from '../text/wrap-line.ts'

type RenderOptions = { readonly now: number; readonly columns: number; readonly steps: boolean }

const progressText = ({ steps, done, orders }: PlanStepGroup): string => {
  if (done === steps) return 'done'
  const left = orders.find(({ state }) => state !== 'done')
  if (left !== undefined && steps === 1) return left.state
  return orders.length === 0 && done === 0 ? 'next' : `${String(done)} of ${String(steps)}`
}

const durationText = ({ orders }: PlanStepGroup, now: number): string => {
  if (orders.length === 0) return ''
  const began = Math.min(...orders.map(({ createdAt }) => createdAt))
  return formatDuration(Math.max(...orders.map(({ endedAt }) => endedAt ?? now)) - began)
}

/** Lists every step that was sent to a host (order), oldest first, with its attempt number, result and output. */
const orderLines = (run: RunResponse, now: number): readonly string[] =>
  run.orders.flatMap((order) => {
    const detail = order.detail === '' ? '' : `: ${order.detail}`
    return [
      `  ${formatDuration(order.createdAt - run.startedAt)}  ${order.host}  ${formatMessage(order.does)}  ${order.state}, ${formatDuration((order.endedAt ?? now) - order.createdAt)}, attempt ${String(order.attempt)}${detail}`,
      ...(order.remedy === null ? [] : [`       ${order.remedy}`]),
      ...order.evidence
        .split('\n')
        .filter((line) => line !== '')
        .map((line) => `       | ${line}`),
    ]
  })

/**
 * Renders `drover describe run`: every step of the plan and its progress. With `steps`, lists each attempt on
 * each host separately.
 */
export const describeRun = (run: RunResponse, plan: PlanResponse, view: RenderOptions): string => {
  const { now, columns, steps } = view
  const lines = buildPlanStepGroups(plan, run)
  const rows = lines.map((line) => [
    progressText(line),
    formatNameList(line.hosts),
    formatMessage(line.does),
    durationText(line, now),
  ])
  return sanitizeText(
    joinLines([
      ...wrapLines(runHeaderLines(run, now), columns),
      ...(steps ? wrapLines(orderLines(run, now), columns) : alignAndIndentRows(rows, columns)),
      ...wrapLines([...(steps ? [] : failureOutputLines(lines)), ...runWaitLines(run, now)], columns),
      ...(steps ? [] : [`Details: drover describe run ${run.id} --steps`]),
    ]),
  )
}
