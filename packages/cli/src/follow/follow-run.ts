import {
  compareNames,
  type PlanResponse,
  type OrderResponse,
  formatMessage,
  type RunResponse,
} from '@drover/protocol'
import { withoutRunningStepWaits } from '@drover/protocol/summary'
import { sanitizeLine, sanitizeText } from '../sanitize-text.ts'
import { createPortProber } from './prober.ts'
import { CliError } from '../cli-error.ts'
import type { Io } from '../io.ts'
import { createLiveScreen } from './live-screen.ts'
import { fetchRun } from '../queries/run.ts'
import { continueRunCommand, renderRun, isRunActive, runStateLabel } from '../render/runs/run.ts'
import { mergeNumbersIntoRanges, withoutNumbers } from '../render/text/merge-texts.ts'
import { waitLines } from '../render/runs/waits.ts'

const POLL_INTERVAL_MS = 1000
const MAX_OUTAGE_MS = 120_000

/**
 * Shows a run's progress, and what it is waiting for, until it ends. A terminal gets a live display, which
 * uses the plan to list upcoming steps. A pipe gets one plain line per change.
 */
export const followRun = async (io: Io, id: string, plan: PlanResponse): Promise<RunResponse> => {
  const screen = io.isTerminal ? createLiveDisplay(io, plan) : createLineDisplay(io)
  const runProbes = createPortProber(io)
  let lastResponseAt = io.now()
  for (;;) {
    const run = await fetchRun(io.client(), id).catch((error: unknown) => {
      if (!(error instanceof CliError) || io.now() - lastResponseAt > MAX_OUTAGE_MS) throw error
      screen.showError(
        `${sanitizeLine(error.message)}; the hosts continue, and this command retries every second for 2 min\n`,
      )
      return null
    })
    if (run !== null) {
      lastResponseAt = io.now()
      screen.show(run)
      if (!isRunActive(run)) return throwUnlessDone(run)
      await runProbes(run).catch((error: unknown) =>
        screen.showError(
          `couldn't report which ports this command reached: ${sanitizeLine(String(error))}\n`,
        ),
      )
    }
    await io.sleep(POLL_INTERVAL_MS)
  }
}

/** Displays a run's progress. `showError` prints why the display couldn't be updated. */
type RunDisplay = { readonly show: (run: RunResponse) => void; readonly showError: (why: string) => void }

const throwUnlessDone = (run: RunResponse): RunResponse => {
  if (run.state === 'done') return run
  const reason = run.said === null ? '' : `: ${sanitizeLine(formatMessage(run.said))}`
  const exitCode = run.state === 'asking' ? 3 : 1
  throw new CliError(
    exitCode,
    `run ${run.id} ${run.state === 'asking' ? 'needs attention' : `is ${run.state}`}${reason}`,
    {
      remedy: `See why with drover status ${run.cluster}, then continue with ${continueRunCommand(run)}${run.back === undefined ? '' : `; ${sanitizeLine(formatMessage(run.back))}`}`,
    },
  )
}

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
    return [sanitizeLine(`${hosts.join(', ')}  ${formatMessage(first.does)}  ${progress}`)]
  })
}

const createLineDisplay = (io: Io): RunDisplay => {
  let lastError = ''
  let shown: ReadonlyMap<string, string> = new Map()
  const show = (run: RunResponse): void => {
    lastError = ''
    const now = new Map([
      ...run.orders.map((order) => [order.id, withoutNumbers(progressOf(order))] as const),
      ...run.waits.map((wait) => [wait.key, wait.reason.code] as const),
      ['run', run.state] as const,
    ])
    const isNew = (key: string): boolean => shown.get(key) !== now.get(key)
    const lines = [
      ...changeLines(run.orders.filter(({ id }) => isNew(id))),
      ...waitLines(
        withoutRunningStepWaits(run.waits).filter(({ key }) => isNew(key)),
        { now: io.now(), listsAllHosts: true },
      ),
      ...(isNew('run') ? [`run ${run.id} ${runStateLabel(run)}`] : []),
    ]
    shown = now
    for (const line of lines) io.out(`${sanitizeLine(line)}\n`)
  }
  return {
    show,
    showError: (why) => {
      if (why !== lastError) io.err(why)
      lastError = why
    },
  }
}

const DEFAULT_COLUMNS = 80

const createLiveDisplay = (io: Io, plan: PlanResponse): RunDisplay => {
  const screen = createLiveScreen(io)
  let last = ''
  const draw = (text: string): void => screen.draw(text.replace(/\n$/, '').split('\n'))
  return {
    show: (run) => {
      const columns = io.columns > 0 ? Math.max(20, io.columns) : DEFAULT_COLUMNS
      last = sanitizeText(renderRun(run, { now: io.now(), columns, forecast: plan }))
      draw(last)
    },
    showError: (why) => draw(`${last}  ${why}`),
  }
}
