import {
  type ForecastShown,
  nextStep,
  type OrderShown,
  render,
  type RunShown,
  shortNames,
  type StepLine,
  stepLines,
} from '@drover/protocol'
import { span, stepsDone, stepsOf, tellingWaits } from '@drover/protocol/say'
import { inColumns } from './columns.ts'
import { mergeTexts, withoutNumbers } from './merge-texts.ts'
import { isRunning } from './is-running.ts'
import { waitLines } from './waits.ts'
import { wrapLines } from './wrap-line.ts'

type Row = readonly string[]

/**
 * Options for rendering a run: the current time, the terminal width (0 without a terminal), and the run's
 * plan if available.
 */
export type RunView = {
  readonly now: number
  readonly columns: number
  readonly forecast?: ForecastShown
}

const howFar = (order: OrderShown): string => {
  const again = order.attempt > 1 ? `, attempt ${String(order.attempt)}` : ''
  return `${again}${order.detail === '' ? '' : `: ${order.detail}`}`
}

/** Builds rows for a step's running or failed orders. Hosts with the same progress share a row. */
const atWork = (line: StepLine, now: number): readonly Row[] => {
  const left = line.orders.filter(({ state }) => state !== 'done')
  const groups = Map.groupBy(
    left,
    (order) => `${order.state} ${withoutNumbers(howFar(order))} ${order.remedy ?? ''}`,
  )
  const progress =
    line.class === null || line.steps === 1 ? '' : ` (done: ${String(line.done)} of ${String(line.steps)})`
  return [...groups.values()].flatMap(([first, ...rest]) => {
    if (first === undefined) return []
    const all = [first, ...rest] as const
    const took = span(Math.max(...all.map((order) => (order.endedAt ?? now) - order.createdAt)))
    const far = mergeTexts([howFar(first), ...rest.map(howFar)])
    return [
      [
        shortNames(all.map(({ host }) => host)),
        `${render(line.does)}${progress}: ${first.state}, ${took}${far}`,
      ],
      ...(first.remedy === null ? [] : [['', first.remedy]]),
    ]
  })
}

const EVIDENCE_LINES = 8

/** Returns the last lines of output from the most recently failed step. */
export const evidenceOf = (lines: readonly StepLine[]): readonly string[] =>
  (
    lines
      .flatMap(({ orders }) => orders)
      .filter(({ state }) => state === 'failed')
      .toSorted((a, b) => a.createdAt - b.createdAt)
      .at(-1)?.evidence ?? ''
  )
    .split('\n')
    .filter((line) => line.trim() !== '')
    .slice(-EVIDENCE_LINES)
    .map((line) => `       | ${line}`)

/** Returns the command that continues a stopped run. */
export const continueWith = ({ id, state }: Pick<RunShown, 'id' | 'state'>): string =>
  `drover ${state === 'paused' ? 'resume' : 'retry'} ${id}`

/** Renders a run's state and progress, and its message if it needs attention. */
export const runHead = (run: RunShown, now: number): readonly string[] => {
  const took = span((run.endedAt ?? now) - run.startedAt)
  const head = `Run ${run.id}   ${run.state}   ${String(stepsDone(run))} of ${String(stepsOf(run))} steps   ${took}`
  const left = run.left ?? []
  if (left.length > 0)
    return [head, `  silent, and get what they missed when they are back: ${shortNames(left)}`]
  if (run.said === null) return [head]
  const next = nextStep(run.said)
  return [
    head,
    `  ${render(run.said)}`,
    ...(next === null ? [] : [`  next: ${next}`]),
    `  continue with: ${continueWith(run)}`,
    ...(run.back === undefined ? [] : [`  ${render(run.back)}`]),
  ]
}

export const runWaits = ({ waits }: RunShown, now: number): readonly string[] =>
  waitLines(tellingWaits(waits), { now }).map((line) => `  ${line}`)

/** Aligns rows in columns and indents them by two spaces. */
export const indented = (rows: readonly Row[], columns: number): readonly string[] =>
  inColumns(rows, Math.max(0, columns - 2)).map((line) => `  ${line}`)

/**
 * Renders a run's status: what needs attention, the running steps, the waits and, if the plan is available,
 * the upcoming steps.
 */
export const runText = (run: RunShown, { now, columns, forecast }: RunView): string => {
  const lines = stepLines(forecast ?? { phases: [], roles: [] }, run)
  const next = isRunning(run) ? lines.filter(({ orders, done }) => orders.length === 0 && done === 0) : []
  return [
    ...wrapLines(runHead(run, now), columns),
    ...indented(
      lines.flatMap((line) => atWork(line, now)),
      columns,
    ),
    ...wrapLines([...evidenceOf(lines), ...runWaits(run, now)], columns),
    ...(next.length === 0 ? [] : ['Next']),
    ...indented(
      next.map((line) => [shortNames(line.hosts), render(line.does)]),
      columns,
    ),
  ]
    .map((line) => `${line}\n`)
    .join('')
}
