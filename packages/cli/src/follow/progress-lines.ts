import {
  compareNames,
  formatMessage,
  formatNameList,
  type OrderResponse,
  type RunResponse,
  type WaitResponse,
} from '@drover/protocol'
import {
  countDoneSteps,
  countTotalSteps,
  formatDuration,
  withoutRunningStepWaits,
} from '@drover/protocol/summary'
import { isRunActive, runStateLabel } from '../render/runs/run.ts'
import { isRoutineWait, waitLines } from '../render/runs/waits.ts'
import { mergeNumbersIntoRanges, withoutNumbers } from '../render/text/merge-texts.ts'
import { sanitizeLine } from '../sanitize-text.ts'

/** After this long without a change, a line shows that the run is still being followed. */
const MAX_SILENCE_MS = 15_000
/** A shorter wait is only the gap between two steps. */
const NOTABLE_WAIT_MS = 5_000

const progressOf = ({ state, detail }: OrderResponse): string =>
  `${state}${detail === '' ? '' : `: ${sanitizeLine(detail)}`}`

/**
 * Formats one line per change. Hosts with the same progress share a line that lists all their names, so the
 * output can be searched by host.
 */
const changeLines = (changed: readonly OrderResponse[]): readonly string[] => {
  const groups = Map.groupBy(
    changed,
    (order) => `${formatMessage(order.does)} ${withoutNumbers(progressOf(order))}`,
  )
  return [...groups.values()].flatMap(([first, ...rest]) => {
    if (first === undefined) return []
    const hosts = [first, ...rest].map(({ host }) => host).toSorted(compareNames)
    const progress = mergeNumbersIntoRanges([progressOf(first), ...rest.map(progressOf)])
    return [`${hosts.join(', ')}  ${formatMessage(first.does)}  ${progress}`]
  })
}

/** Identifies a wait by its text, because the same wait comes and goes under changing keys. */
const waitIdentity = ({ on, reason }: WaitResponse): string =>
  `${on.join()} ${withoutNumbers(formatMessage(reason))}`

const currentWorkOf = ({ orders, waits }: RunResponse): string => {
  const open = orders.filter(({ endedAt }) => endedAt === null)
  const order = open[0]
  const wait = waits[0]
  if (order !== undefined) {
    const hosts = open.filter(({ kind }) => kind === order.kind).map(({ host }) => host)
    return `; ${formatNameList(hosts)}: ${formatMessage(order.does)}${order.detail === '' ? '' : `: ${order.detail}`}`
  }
  return wait === undefined ? '' : `; ${formatNameList(wait.on)}: ${formatMessage(wait.reason)}`
}

const heartbeatLine = (run: RunResponse, now: number): string =>
  `still ${run.state} after ${formatDuration(now - run.startedAt)}, ${String(countDoneSteps(run))} of ${String(countTotalSteps(run))} steps done${currentWorkOf(run)}`

const hasEnded = ({ state }: OrderResponse): boolean =>
  ['done', 'failed', 'refused', 'abandoned'].includes(state)

const isNotable = (wait: WaitResponse, now: number): boolean =>
  !isRoutineWait(wait) && now - (wait.since ?? 0) >= NOTABLE_WAIT_MS

/**
 * Returns a function that takes each new state of a run, and returns the lines that weren't printed yet.
 * Without `isVerbose`, the lines cover only finished steps and the waits that no step will end.
 */
export const createProgressLines = (
  isVerbose = false,
): ((run: RunResponse, now: number) => readonly string[]) => {
  const printed = new Set<string>()
  const isNew = (identity: string): boolean => printed.size < printed.add(identity).size
  let printedAt: number | undefined
  return (run, now) => {
    const orders = run.orders
      .filter((order) => isVerbose || hasEnded(order))
      .filter((order) => isNew(`${order.id} ${withoutNumbers(progressOf(order))}`))
    const waits = withoutRunningStepWaits(run.waits)
      .filter((wait) => isVerbose || isNotable(wait, now))
      .filter((wait) => isNew(waitIdentity(wait)))
    const changes = [
      ...changeLines(orders),
      ...waitLines(waits, { now, listsAllHosts: true }),
      ...(isRunActive(run) ? [] : [`run ${run.id} ${runStateLabel(run)}`]),
    ]
    printedAt ??= now
    if (changes.length === 0 && now - printedAt < MAX_SILENCE_MS) return []
    printedAt = now
    return (changes.length > 0 ? changes : [heartbeatLine(run, now)]).map(sanitizeLine)
  }
}
