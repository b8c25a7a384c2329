import { type ComponentLogs, MAX_LOG_LINES, type RouteInput } from '@drover/protocol'
import { CliError } from '../cli-error.ts'
import { followLogs, RECENT_LOGS_QUERY } from '../follow/follow-logs.ts'
import type { Io } from '../io.ts'
import { findLogSource } from '../queries/component-logs.ts'
import { renderLogLines, renderMissingHosts } from '../render/resources/component-logs.ts'
import { jsonLine } from '../render/text/json-yaml.ts'
import { parseDurationMinutes } from '../input/arguments.ts'
import { printResult, printFormatted } from '../output.ts'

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
