import { type ComponentLogs, MOST_LOG_LINES, type RouteAsk } from '@drover/protocol'
import { CliError } from './cli-error.ts'
import { minutesOf } from './commands/install-line.ts'
import { followLogs, justNow } from './follow-logs.ts'
import type { Io } from './io.ts'
import { findLogs } from './read-component-logs.ts'
import { logText, missingText } from './render/component-logs.ts'
import { jsonLine, jsonText } from './render/machine.ts'

/** The flags of `drover logs` that control the amount and format of the output. */
export type LogOptions = {
  readonly lines?: string
  readonly since?: string
  readonly follow?: boolean
  readonly output: string
}

type Asked = { readonly name: string; readonly component: ComponentLogs['component'] }

/** Prints one component's log lines for a cluster or a host. */
export const showComponentLogs = async (io: Io, asked: Asked, options: LogOptions): Promise<void> => {
  const query = queryOf(options)
  const show = printer(io, options)
  const at = io.now()
  if (options.follow === true) {
    const { place, answer: before } = await findLogs(io, asked, justNow)
    const shown = await place.read(query)
    show(shown)
    return followLogs(io, place, { before, shown, at, show })
  }
  const { answer } = await findLogs(io, asked, query)
  show(answer)
  if (answer.lines.length === 0) sayNone(io, answer)
}

const queryOf = ({ since, lines }: LogOptions): RouteAsk<'cluster.component'>['query'] =>
  since === undefined
    ? { lines: lines ?? '200' }
    : { lines: lines ?? String(MOST_LOG_LINES), since: String(minutesOf(since) * 60) }

const printer =
  (io: Io, { output, follow = false }: LogOptions) =>
  (logs: ComponentLogs): void => {
    const hasNews = logs.lines.length + logs.gaps.length + logs.missing.length > 0
    if (output !== 'json') io.out(logText(logs))
    else if (!follow) io.out(jsonText(logs))
    else if (hasNews) io.out(jsonLine(logs))
    io.err(missingText(logs))
    if (logs.more)
      io.err(`these are the last ${String(logs.lines.length)} lines; there are more since then\n`)
  }

const sayNone = (io: Io, { component, missing }: ComponentLogs): void => {
  if (missing.length > 0) throw new CliError(1, `no host has sent lines from ${component}`)
  io.err(`there are no lines from ${component}\n`)
}
