import { type ComponentLogs, type LogBegin, type LogLine, type Said, say, type Time } from '@drover/protocol'

/** One host's log lines for a component, oldest first, or the reason why it returned none. */
export type HostLogs = { readonly host: string } & (
  | { readonly lines: readonly LogLine[]; readonly more: boolean; readonly begins: LogBegin | null }
  | { readonly missing: Said }
)

/** A log query: at most `lines` lines from the last `since` seconds, or of any age if `since` is null. */
export type LogsAsked = {
  readonly component: ComponentLogs['component']
  readonly lines: number
  readonly since: number | null
  readonly now: Time
}

type Gap = ComponentLogs['gaps'][number]
type Line = ComponentLogs['lines'][number]

/** Merges the log lines of all hosts by time, and marks the places where lines are missing. */
export const mergeLogs = (hosts: readonly HostLogs[], asked: LogsAsked): ComponentLogs => {
  const given = hosts.flatMap((one) => ('missing' in one ? [] : [one]))
  const all = given.flatMap(linesOf).toSorted((a, b) => a.at - b.at)
  const lines = all.slice(-asked.lines)
  const isCut = lines.length < all.length
  const from = isCut ? (lines[0]?.at ?? 0) : 0
  return {
    component: asked.component,
    lines,
    gaps: given
      .flatMap((one) => gapsOf(one, asked))
      .filter(({ at }) => at >= from)
      .toSorted((a, b) => a.at - b.at),
    missing: hosts.flatMap((one) => ('missing' in one ? [{ host: one.host, said: one.missing }] : [])),
    more: isCut && asked.since !== null,
  }
}

type Given = Exclude<HostLogs, { readonly missing: Said }>

const linesOf = ({ host, lines }: Given): readonly Line[] =>
  lines.flatMap(({ at, text, kind }) => (kind === 'gap' ? [] : [{ at, host, text, sure: kind === 'sure' }]))

const BEGINS = {
  boot: 'log.begins.boot',
  age: 'log.begins.age',
  file: 'log.begins.file',
} as const

const gapsOf = ({ host, lines, more, begins }: Given, asked: LogsAsked): readonly Gap[] => {
  const dropped = lines.filter(({ kind }) => kind === 'gap')
  const isShort = more && (asked.since !== null || lines.length < asked.lines)
  return [
    ...(begins === null ? [] : [{ at: begins.at, host, said: say(BEGINS[begins.why], { host }) }]),
    ...(isShort ? [{ at: lines[0]?.at ?? asked.now, host, said: say('log.more', { host }) }] : []),
    ...dropped.map(({ at, text }) => ({
      at,
      host,
      said: say('log.dropped', { host, count: countIn(text) }),
    })),
  ]
}

/** Reads the count from a journald line such as `Suppressed 1234 messages from k3s.service`. */
const countIn = (text: string): number | string => /\d+/.exec(text)?.[0] ?? 'unknown'
