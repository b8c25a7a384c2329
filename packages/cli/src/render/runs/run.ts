import {
  buildPlanStepGroups,
  formatMessage,
  formatNameList,
  type OrderResponse,
  type PlanResponse,
  type PlanStepGroup,
  remedyFor,
  type RunResponse,
} from '@drover/protocol'
import {
  countDoneSteps,
  countTotalSteps,
  formatDuration,
  withoutRunningStepWaits,
} from '@drover/protocol/summary'
import { alignColumns } from '../text/columns.ts'
import { mergeNumbersIntoRanges, withoutNumbers } from '../text/merge-texts.ts'
import { isRoutineWait, waitLines } from './waits.ts'
import { wrapLines } from '../text/wrap-line.ts'
import { joinLines } from '../../sanitize-text.ts'

type Row = readonly string[]

/**
 * Options for rendering a run: the current time, the terminal width (0 without a terminal), and the run's
 * plan if available.
 */
export type RunRenderOptions = {
  readonly now: number
  readonly columns: number
  readonly plan?: PlanResponse
}

/** Returns true while a run is running or waiting. */
export const isRunActive = ({ state }: RunResponse): boolean => state === 'running' || state === 'waiting'

/** The status doesn't offer to continue such a run, because its cluster may long be back in use. */
export const isFailedShutdown = ({ kind, state }: RunResponse): boolean =>
  kind === 'shutdown' && state === 'failed'

export const runStateLabel = ({ state }: RunResponse): string =>
  state === 'asking' ? 'needs attention' : state

const progressSuffix = (order: OrderResponse): string => {
  const again = order.attempt > 1 ? `, attempt ${String(order.attempt)}` : ''
  return `${again}${order.detail === '' ? '' : `: ${order.detail}`}`
}

/**
 * Builds rows for the hosts on which a step is still running or has failed. Hosts with the same progress
 * share a row.
 */
const unfinishedRows = (line: PlanStepGroup, now: number): readonly Row[] => {
  const left = line.orders.filter(({ state }) => state !== 'done')
  const groups = Map.groupBy(
    left,
    (order) => `${order.state} ${withoutNumbers(progressSuffix(order))} ${order.remedy ?? ''}`,
  )
  const progress =
    line.class === null || line.steps === 1 ? '' : ` (done: ${String(line.done)} of ${String(line.steps)})`
  return [...groups.values()].flatMap(([first, ...rest]) => {
    if (first === undefined) return []
    const all = [first, ...rest] as const
    const took = formatDuration(Math.max(...all.map((order) => (order.endedAt ?? now) - order.createdAt)))
    const detail = mergeNumbersIntoRanges([progressSuffix(first), ...rest.map(progressSuffix)])
    return [
      [
        formatNameList(all.map(({ host }) => host)),
        `${formatMessage(line.does)}${progress}: ${first.state}, ${took}${detail}`,
      ],
      ...(first.remedy === null ? [] : [['', first.remedy]]),
    ]
  })
}

const MAX_OUTPUT_LINES = 8

/** Returns the last lines of output from the most recently failed step. */
export const failureOutputLines = (lines: readonly PlanStepGroup[]): readonly string[] =>
  (
    lines
      .flatMap(({ orders }) => orders)
      .filter(({ state }) => state === 'failed')
      .toSorted((a, b) => a.createdAt - b.createdAt)
      .at(-1)?.evidence ?? ''
  )
    .split('\n')
    .filter((line) => line.trim() !== '')
    .slice(-MAX_OUTPUT_LINES)
    .map((line) => `       | ${line}`)

/** Returns what continues a stopped run. The coordinator names it only for a cluster's latest run. */
export const continueRunCommand = ({ continueWith, state, id }: RunResponse): string =>
  continueWith ?? `drover ${state === 'paused' ? 'resume' : 'retry'} ${id}`

/** A run that needs a new plan can only be ended. */
export const describeContinuation = (run: RunResponse): string =>
  run.continueWith === `drover cancel ${run.id}` ? 'make way for a new plan with' : 'continue with'

export const describePendingPlan = (id: string): string =>
  `Plan ${id} is waiting for approval: drover approve ${id}, or drover discard ${id}`

/** Renders a run's state and progress, and its message if it needs attention. */
export const runHeaderLines = (run: RunResponse, now: number): readonly string[] => {
  const took = formatDuration((run.endedAt ?? now) - run.startedAt)
  const head = `Run ${run.id}   ${runStateLabel(run)}   ${String(countDoneSteps(run))} of ${String(countTotalSteps(run))} steps   ${took}`
  const left = run.left ?? []
  if (left.length > 0)
    return [head, `  unreachable, and will catch up when they reconnect: ${formatNameList(left)}`]
  if (run.said === null) return [head]
  if (isFailedShutdown(run)) return [head, `  ${formatMessage(run.said)}`]
  const next = remedyFor(run.said)
  return [
    head,
    `  ${formatMessage(run.said)}`,
    ...(next === null ? [] : [`  next: ${next}`]),
    `  ${describeContinuation(run)}: ${continueRunCommand(run)}`,
    ...(run.back === undefined ? [] : [`  ${formatMessage(run.back)}`]),
  ]
}

export const runWaitLines = ({ waits }: RunResponse, now: number): readonly string[] =>
  waitLines(withoutRunningStepWaits(waits), { now }).map((line) => `  ${line}`)

/** Aligns rows in columns and indents them by two spaces. */
export const alignAndIndentRows = (rows: readonly Row[], columns: number): readonly string[] =>
  alignColumns(rows, Math.max(0, columns - 2)).map((line) => `  ${line}`)

/**
 * Renders a run's status: any problem that needs the user, the running steps, what it is waiting for and, if
 * the plan is available, the upcoming steps.
 */
export const renderRun = (run: RunResponse, { now, columns, plan }: RunRenderOptions): string => {
  // A step that failed in a finished run was done by another host, or was no longer needed.
  const lines = run.state === 'done' ? [] : buildPlanStepGroups(plan ?? { phases: [], roles: [] }, run)
  const next = isRunActive(run) ? lines.filter(({ orders, done }) => orders.length === 0 && done === 0) : []
  return joinLines([
    ...wrapLines(runHeaderLines(run, now), columns),
    ...alignAndIndentRows(
      lines.flatMap((line) => unfinishedRows(line, now)),
      columns,
    ),
    ...wrapLines([...failureOutputLines(lines), ...runWaitLines(run, now)], columns),
    ...(next.length === 0 ? [] : ['Next']),
    ...alignAndIndentRows(
      next.map((line) => [formatNameList(line.hosts), formatMessage(line.does)]),
      columns,
    ),
  ])
}

/** Builds a row for each host without a running step, which says what it waits for. Equal rows are merged. */
const idleRows = ({ orders, waits }: RunResponse): readonly Row[] => {
  const busy = new Set(orders.filter(({ endedAt }) => endedAt === null).map(({ host }) => host))
  const reasons = new Map<string, string>()
  for (const { on, reason } of withoutRunningStepWaits(waits).filter(isRoutineWait))
    for (const host of on) if (!busy.has(host) && !reasons.has(host)) reasons.set(host, formatMessage(reason))
  return [...Map.groupBy(reasons, ([, reason]) => reason)].map(([reason, hosts]) => [
    formatNameList(hosts.map(([host]) => host)),
    reason,
  ])
}

/** Renders what each host is doing in one row, and below that only the waits that no step will end. */
export const renderRunByHost = (run: RunResponse, { now, columns, plan }: RunRenderOptions): string => {
  const lines = buildPlanStepGroups(plan ?? { phases: [], roles: [] }, run)
  const notable = { ...run, waits: run.waits.filter((wait) => !isRoutineWait(wait)) }
  return joinLines([
    ...wrapLines(runHeaderLines(run, now), columns),
    ...alignAndIndentRows([...lines.flatMap((line) => unfinishedRows(line, now)), ...idleRows(run)], columns),
    ...wrapLines([...failureOutputLines(lines), ...runWaitLines(notable, now)], columns),
  ])
}
