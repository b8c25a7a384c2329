import { sanitizeLine } from '../sanitize-text.ts'
import type { Io } from '../io.ts'
import { createLiveScreen } from './live-screen.ts'
import { jsonLine } from '../render/text/json.ts'
import {
  createAgeFormatter,
  clusterStatusLines,
  hostStatusLines,
  renderLiveStatus,
  type ClusterStatus,
  NO_CLUSTERS_TEXT,
} from '../render/resources/live-status.ts'
import { healthSummaryOf, subscribeToOverview } from '../queries/overview.ts'
import { headlineOf } from '../render/resources/status.ts'
import { wrapLines } from '../render/text/wrap-line.ts'
import { printFormatted } from '../output.ts'
import { pollForever } from './poll-forever.ts'

const POLL_INTERVAL_MS = 1000
/** Clusters are refetched after this long even without a change, so that the displayed ages stay correct. */
const MAX_STALENESS_MS = 10_000

/** Displays the output of `status --watch`. `showError` prints why no current data is available. */
type WatchDisplay = {
  readonly update: (statuses: readonly ClusterStatus[], summary: string | null) => void
  readonly showError: (why: string) => void
}

const createTerminalDisplay = (io: Io): WatchDisplay => {
  const screen = createLiveScreen(io)
  let last: readonly string[] = []
  return {
    update: (statuses, summary) => {
      const head = summary === null ? [] : [...wrapLines([sanitizeLine(summary)], io.columns), '']
      last =
        statuses.length === 0
          ? [NO_CLUSTERS_TEXT]
          : statuses.flatMap((status, at) => [
              ...(at === 0 ? head : ['']),
              ...renderLiveStatus(status, io.now(), io.columns),
            ])
      screen.draw(last)
    },
    showError: (why) => screen.draw([why, ...last]),
  }
}

/**
 * A line that may be printed. `key` identifies its subject, and `fingerprint` is the part that is compared to
 * detect a change.
 */
type OutputLine = { readonly key: string; readonly text: string; readonly fingerprint: string }

/**
 * Returns a function that prints only new or changed lines. A line that disappears and comes back counts as
 * new.
 */
const createChangePrinter = (print: (text: string) => void): ((lines: readonly OutputLine[]) => void) => {
  let shown: ReadonlyMap<string, string> = new Map()
  return (lines) => {
    for (const { key, text, fingerprint } of lines) if (shown.get(key) !== fingerprint) print(text)
    shown = new Map(lines.map(({ key, fingerprint }) => [key, fingerprint]))
  }
}

const noAge = (): string => ''

/** Returns a cluster's status lines, keyed by subject. `age` formats or omits the ages. */
const linesOf = (
  status: ClusterStatus,
  age: (at: number) => string,
): readonly (readonly [key: string, line: string])[] => [
  ...clusterStatusLines(status, age).map(
    (line, at) => [`${status.cluster.name} ${String(at)}`, line] as const,
  ),
  ...hostStatusLines(status, age).map(
    ({ host, cells }, at) =>
      [
        `${status.cluster.name} ${host} ${String(at)}`,
        cells[0] === '' ? `${host}  ${cells.at(-1) ?? ''}` : cells.join('  '),
      ] as const,
  ),
]

const formatTime = (now: number): string => `${new Date(now).toISOString().slice(11, 19)}Z`

/**
 * Returns the part of a status line that is compared to detect a change. Numbers after the last colon are
 * dropped, because they count up while a step runs.
 */
const fingerprintOf = (line: string): string =>
  line.replaceAll(/(?<=: )[^:]*$/g, (detail) => detail.replaceAll(/\d+/g, ''))

const outputLinesOf = (status: ClusterStatus, now: number): readonly OutputLine[] => {
  const marks = linesOf(status, noAge)
  return linesOf(status, createAgeFormatter(now)).map(([key, text], at) => ({
    key,
    text,
    fingerprint: fingerprintOf(marks[at]?.[1] ?? ''),
  }))
}

/** Prints one line per change. An age that merely increases doesn't count as a change. */
const createPipeDisplay = (io: Io): WatchDisplay => {
  const printChanges = createChangePrinter((text) =>
    io.out(`${formatTime(io.now())}  ${sanitizeLine(text)}\n`),
  )
  const printError = createChangePrinter((text) => io.out(`${formatTime(io.now())}  ${text}\n`))
  return {
    update: (statuses, summary) => {
      printError([])
      const head = summary === null ? [] : [{ key: '', text: summary, fingerprint: summary }]
      printChanges(
        statuses.length === 0
          ? [{ key: '', text: NO_CLUSTERS_TEXT, fingerprint: '' }]
          : [...head, ...statuses.flatMap((status) => outputLinesOf(status, io.now()))],
      )
    },
    showError: (why) => printError([{ key: '', text: why, fingerprint: why }]),
  }
}

const withoutAges = (key: string, value: unknown): unknown => (key === 'seenAt' ? undefined : value)

const createJsonDisplay = (io: Io): WatchDisplay => {
  const printChanges = createChangePrinter((text) => printFormatted(io, text))
  const printError = createChangePrinter((text) => io.err(`${text}\n`))
  return {
    update: (statuses) => {
      printError([])
      printChanges(
        statuses.map((status) => ({
          key: status.cluster.name,
          text: jsonLine({ at: io.now(), ...status }),
          fingerprint: JSON.stringify(status, withoutAges),
        })),
      )
    },
    showError: (why) => printError([{ key: '', text: why, fingerprint: why }]),
  }
}

const createDisplay = (io: Io, output: string): WatchDisplay => {
  if (output === 'json') return createJsonDisplay(io)
  return io.isTerminal ? createTerminalDisplay(io) : createPipeDisplay(io)
}

/**
 * Options for `status --watch`: the cluster (or all clusters), a function that fetches the details, and the
 * output format.
 */
export type WatchOptions = {
  readonly cluster: string | undefined
  readonly fetchStatuses: () => Promise<readonly ClusterStatus[]>
  readonly output: string
}

/**
 * Shows cluster status every second until interrupted. A terminal is redrawn in place, and piped or JSON
 * output gets one line or document per change. Clusters are refetched when the coordinator's live overview
 * changes, or every second if that is unavailable. Only a refused token or a failure of the first request is
 * fatal.
 */
export const watchStatus = async (
  io: Io,
  { cluster, fetchStatuses, output }: WatchOptions,
): Promise<never> => {
  const display = createDisplay(io, output)
  let read = { statuses: await fetchStatuses(), at: io.now(), seq: -1 }
  let subscription = await subscribeToOverview(io)
  const redraw = (): void => {
    const seen = subscription.now()
    display.update(
      read.statuses,
      seen && headlineOf(healthSummaryOf(seen.live, cluster, io.now() - seen.receivedAt)),
    )
  }
  const refresh = async (): Promise<void> => {
    if (
      subscription.now() === null ||
      io.now() - (subscription.now()?.receivedAt ?? 0) > 4 * MAX_STALENESS_MS
    ) {
      subscription.end()
      subscription = await subscribeToOverview(io)
    }
    const seq = subscription.now()?.live.seq ?? NaN
    if (seq !== read.seq || io.now() - read.at >= MAX_STALENESS_MS)
      read = { statuses: await fetchStatuses(), at: io.now(), seq }
    redraw()
  }
  redraw()
  return pollForever(io, {
    intervalMs: POLL_INTERVAL_MS,
    update: refresh,
    onError: (message) => {
      subscription.end()
      display.showError(`${message}. Retrying every second; k3s and the Drover agents keep running.`)
    },
  }).finally(() => subscription.end())
}
