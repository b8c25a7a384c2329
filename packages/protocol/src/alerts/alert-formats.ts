import type { NotificationFormat } from '../resources/notification-channel.ts'
import type { Summary } from '../summary/concern.ts'

/**
 * An alert sent to a notification channel. `cause` is the same in the alert that opens a problem and the one
 * that resolves it.
 */
export type AlertPayload = {
  readonly type: 'begun' | 'over' | 'test'
  readonly cause: string
  readonly at: number
  readonly url: string
} & Pick<Summary, 'kind' | 'mark' | 'cluster' | 'sentence' | 'lines'>

/** An alert ready for delivery. For e-mail, the headers are mail headers. */
export type FormattedAlert = { readonly headers: Readonly<Record<string, string>>; readonly body: string }

/** A cluster whose hosts are all unreachable may be lost entirely, so it counts as urgent. */
export const isUrgent = ({ mark, kind }: Pick<Summary, 'mark' | 'kind'>): boolean =>
  mark === 'lost' || kind === 'all-silent'

/** Hosts can influence these texts, so line breaks are removed and the length is capped to fit chat services. */
const oneLine = (text: string): string => text.replaceAll(/[\p{Cc}\p{Zl}\p{Zp}]+/gu, ' ').slice(0, 500)

const titleOf = ({ type, sentence }: AlertPayload): string =>
  oneLine(type === 'over' ? `Resolved: ${sentence}` : sentence)

/** Details of this length, plus a title and a URL, fit into the 2,000 characters that Discord accepts. */
const MAX_DETAIL_CHARS = 1_200

/** Truncates a long line and drops its last word, which could otherwise be a partial host name in a command. */
const detailOf = (line: string): string =>
  line.length > 500 ? oneLine(line).replace(/ \S*$/, ' …') : oneLine(line)

const firstLinesOf = (lines: readonly string[]): readonly string[] => {
  let chars = 0
  return lines.map(detailOf).filter((line) => (chars += line.length + 1) <= MAX_DETAIL_CHARS)
}

const linesOf = ({ type, lines, url }: AlertPayload): readonly string[] => [
  ...(type === 'over' ? [] : firstLinesOf(lines)),
  url,
]

const textOf = (message: AlertPayload): string => [titleOf(message), ...linesOf(message)].join('\n')

const json = (body: object): FormattedAlert => ({
  headers: { 'content-type': 'application/json' },
  body: JSON.stringify(body),
})

const TEXT_HEADERS = { 'content-type': 'text/plain; charset=utf-8' } as const
const toAscii = (text: string): string => text.replaceAll(/[^ -~]/g, '?')
const SLACK_ESCAPES: Readonly<Record<string, string>> = { '&': '&amp;', '<': '&lt;', '>': '&gt;' }

/** Formats an alert for each type of notification channel. None of them lets the text @-mention anyone. */
export const ALERT_FORMATTERS: Readonly<
  Record<Exclude<NotificationFormat, 'heartbeat'>, (message: AlertPayload) => FormattedAlert>
> = {
  webhook: json,
  slack: (message) =>
    json({ text: textOf(message).replaceAll(/[&<>]/g, (sign) => SLACK_ESCAPES[sign] ?? '') }),
  discord: (message) => json({ content: textOf(message), allowed_mentions: { parse: [] } }),
  ntfy: (message) => ({
    headers: {
      ...TEXT_HEADERS,
      title: `Drover${message.cluster === null ? '' : `: ${message.cluster}`}`,
      priority: message.type === 'begun' && isUrgent(message) ? 'high' : 'default',
      click: message.url,
    },
    body: textOf(message),
  }),
  email: (message) => ({
    headers: {
      ...TEXT_HEADERS,
      'mime-version': '1.0',
      subject: `[Drover] ${toAscii(titleOf(message)).slice(0, 200)}`,
      'auto-submitted': 'auto-generated',
    },
    body: `${textOf(message)}\n`,
  }),
}
