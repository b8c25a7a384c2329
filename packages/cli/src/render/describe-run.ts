import {
  type ForecastShown,
  render,
  type RunShown,
  shortNames,
  type StepLine,
  stepLines,
} from '@drover/protocol'
import { span } from '@drover/protocol/say'
import { cleanText } from '../clean-text.ts'
import { evidenceOf, indented, runHead, runWaits } from './run.ts'
import { wrapLines } from './wrap-line.ts'

type View = { readonly now: number; readonly columns: number; readonly steps: boolean }

const howFar = ({ steps, done, orders }: StepLine): string => {
  if (done === steps) return 'done'
  const left = orders.find(({ state }) => state !== 'done')
  if (left !== undefined && steps === 1) return left.state
  return orders.length === 0 && done === 0 ? 'next' : `${String(done)} of ${String(steps)}`
}

const tookOf = ({ orders }: StepLine, now: number): string => {
  if (orders.length === 0) return ''
  const began = Math.min(...orders.map(({ createdAt }) => createdAt))
  return span(Math.max(...orders.map(({ endedAt }) => endedAt ?? now)) - began)
}

/** Lists every order that was sent, in time order, with its attempt number, result and output. */
const orderLines = (run: RunShown, now: number): readonly string[] =>
  run.orders.flatMap((order) => {
    const detail = order.detail === '' ? '' : `: ${order.detail}`
    return [
      `  ${span(order.createdAt - run.startedAt)}  ${order.host}  ${render(order.does)}  ${order.state}, ${span((order.endedAt ?? now) - order.createdAt)}, attempt ${String(order.attempt)}${detail}`,
      ...(order.remedy === null ? [] : [`       ${order.remedy}`]),
      ...order.evidence
        .split('\n')
        .filter((line) => line !== '')
        .map((line) => `       | ${line}`),
    ]
  })

/**
 * Renders `describe run`: every step of the run's plan and its progress. With `steps`, lists each order
 * separately.
 */
export const describeRun = (run: RunShown, forecast: ForecastShown, view: View): string => {
  const { now, columns, steps } = view
  const lines = stepLines(forecast, run)
  const rows = lines.map((line) => [
    howFar(line),
    shortNames(line.hosts),
    render(line.does),
    tookOf(line, now),
  ])
  return cleanText(
    [
      ...wrapLines(runHead(run, now), columns),
      ...(steps ? wrapLines(orderLines(run, now), columns) : indented(rows, columns)),
      ...wrapLines([...(steps ? [] : evidenceOf(lines)), ...runWaits(run, now)], columns),
      ...(steps ? [] : [`Details: drover describe run ${run.id} --steps`]),
    ]
      .map((line) => `${line}\n`)
      .join(''),
  )
}
