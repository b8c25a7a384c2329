import { type ComponentLogs, formatMessage, MAX_LOG_LINES } from '@drover/protocol'
import type { RouteInput } from '@drover/protocol/routes'
import { CliError } from '../../cli-error.ts'
import { followLogs, RECENT_LOGS_QUERY } from '../../follow/follow-logs.ts'
import type { Io } from '../../io.ts'
import { findLogSource } from '../../queries/component-logs.ts'
import { jsonLine } from '../../render/text/json.ts'
import { parseDurationMinutes } from '../../input/arguments.ts'
import { printFormatted, printResult } from '../../output.ts'
import { sanitizeLine } from '../../sanitize-text.ts'

type Entry = { readonly at: number; readonly host: string; readonly mark: string; readonly text: string }

/** Renders log lines in time order, each with its host. A `-- … --` line marks a gap. */
const renderLogLines = ({ lines, gaps }: Pick<ComponentLogs, 'lines' | 'gaps'>): string => {
  const entries: readonly Entry[] = [
    ...gaps.map(({ at, host, said: message }) => ({
      at,
      host,
      mark: ' ',
      text: `-- ${formatMessage(message)} --`,
    })),
    ...lines.map(({ at, host, text, sure }) => ({ at, host, mark: sure ? ' ' : '?', text })),
  ]
  const width = Math.max(0, ...new Set(entries.map(({ host }) => host.length)))
  return entries
    .toSorted((a, b) => a.at - b.at)
    .map(
      ({ at, host, mark, text }) =>
        `${sanitizeLine(`${new Date(at).toISOString()} ${host.padEnd(width)} ${mark} ${text}`)}\n`,
    )
    .join('')
}

/** Lists the hosts that returned no log lines, with the reason. */
const renderMissingHosts = ({ missing }: Pick<ComponentLogs, 'missing'>): string =>
  missing
    .map(({ host, said: message }) => `no lines from ${host}: ${sanitizeLine(formatMessage(message))}\n`)
    .join('')

/** The flags of `drover logs` that control the amount and format of the output. */
export type LogOptions = {
  readonly lines?: string
  readonly since?: string
  readonly follow?: boolean
  readonly output: string
}

type LogTarget = { readonly name: string; readonly component: ComponentLogs['component'] }

/** Prints one component's log lines for a cluster or a host. */
export const printComponentLogs = async (io: Io, target: LogTarget, options: LogOptions): Promise<void> => {
  const query = queryOf(options)
  const show = createPrinter(io, options)
  const at = io.now()
  if (options.follow === true) {
    const { source, response: before } = await findLogSource(io, target, RECENT_LOGS_QUERY)
    const shown = await source.read(query)
    show(shown)
    return followLogs(io, source, { before, shown, at, show })
  }
  const { response } = await findLogSource(io, target, query)
  show(response)
  if (response.lines.length === 0) reportNoLines(io, response)
}

const queryOf = ({ since, lines }: LogOptions): RouteInput<'cluster.component'>['query'] =>
  since === undefined
    ? { lines: lines ?? '200' }
    : { lines: lines ?? String(MAX_LOG_LINES), since: String(parseDurationMinutes(since) * 60) }

const createPrinter =
  (io: Io, { output, follow = false }: LogOptions) =>
  (logs: ComponentLogs): void => {
    const hasContent = logs.lines.length + logs.gaps.length + logs.missing.length > 0
    if (output !== 'json') io.out(renderLogLines(logs))
    else if (!follow) printResult(io, logs)
    else if (hasContent) printFormatted(io, jsonLine(logs))
    io.err(renderMissingHosts(logs))
    if (logs.more)
      io.err(`these are the last ${String(logs.lines.length)} lines; there are more since then\n`)
  }

const reportNoLines = (io: Io, { component, missing }: ComponentLogs): void => {
  if (missing.length > 0) throw new CliError(1, `no host has sent lines from ${component}`)
  io.err(`there are no lines from ${component}\n`)
}
