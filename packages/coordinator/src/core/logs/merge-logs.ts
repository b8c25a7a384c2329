import {
  type ComponentLogs,
  type LogStart,
  type LogLine,
  type Message,
  createMessage,
  type Time,
} from '@drover/protocol'

/** One host's log lines for a component, oldest first, or the reason why it returned none. */
export type HostLogs = { readonly host: string } & (
  | { readonly lines: readonly LogLine[]; readonly more: boolean; readonly begins: LogStart | null }
  | { readonly missing: Message }
)

/** A log query: at most `lines` lines from the last `since` seconds, or of any age if `since` is null. */
export type LogsQuery = {
  readonly component: ComponentLogs['component']
  readonly lines: number
  readonly since: number | null
  readonly now: Time
}

type LogGap = ComponentLogs['gaps'][number]
type Line = ComponentLogs['lines'][number]

/** Merges the log lines of all hosts by time, and marks the places where lines are missing. */
export const mergeLogs = (hosts: readonly HostLogs[], query: LogsQuery): ComponentLogs => {
  const received = hosts.flatMap((one) => ('missing' in one ? [] : [one]))
  const all = received.flatMap(linesOf).toSorted((a, b) => a.at - b.at)
  const lines = all.slice(-query.lines)
  const isTruncated = lines.length < all.length
  const from = isTruncated ? (lines[0]?.at ?? 0) : 0
  return {
    component: query.component,
    lines,
    gaps: received
      .flatMap((one) => gapsOf(one, query))
      .filter(({ at }) => at >= from)
      .toSorted((a, b) => a.at - b.at),
    missing: hosts.flatMap((one) => ('missing' in one ? [{ host: one.host, said: one.missing }] : [])),
    more: isTruncated && query.since !== null,
  }
}

type ReceivedLogs = Exclude<HostLogs, { readonly missing: Message }>

const linesOf = ({ host, lines }: ReceivedLogs): readonly Line[] =>
  lines.flatMap(({ at, text, kind }) => (kind === 'gap' ? [] : [{ at, host, text, sure: kind === 'sure' }]))

const LOG_START_CODES = {
  boot: 'log.begins.boot',
  age: 'log.begins.age',
  file: 'log.begins.file',
} as const

const gapsOf = ({ host, lines, more, begins }: ReceivedLogs, query: LogsQuery): readonly LogGap[] => {
  const dropped = lines.filter(({ kind }) => kind === 'gap')
  const isShort = more && (query.since !== null || lines.length < query.lines)
  return [
    ...(begins === null
      ? []
      : [{ at: begins.at, host, said: createMessage(LOG_START_CODES[begins.why], { host }) }]),
    ...(isShort ? [{ at: lines[0]?.at ?? query.now, host, said: createMessage('log.more', { host }) }] : []),
    ...dropped.map(({ at, text }) => ({
      at,
      host,
      said: createMessage('log.dropped', { host, count: countIn(text) }),
    })),
  ]
}

/** Reads the count from a journald line such as `Suppressed 1234 messages from k3s.service`. */
const countIn = (text: string): number | string => /\d+/.exec(text)?.[0] ?? 'unknown'
