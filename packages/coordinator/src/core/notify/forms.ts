import type { ReceiverForm } from '@drover/protocol'
import type { Answer } from '@drover/protocol/say'

/**
 * An alert sent to a notification channel. `cause` is the same in the alert that opens a problem and the one
 * that resolves it.
 */
export type Message = {
  readonly type: 'begun' | 'over' | 'test'
  readonly cause: string
  readonly at: number
  readonly url: string
} & Pick<Answer, 'kind' | 'mark' | 'cluster' | 'sentence' | 'lines'>

/** An alert ready for delivery. For e-mail, the headers are mail headers. */
export type Formed = { readonly headers: Readonly<Record<string, string>>; readonly body: string }

/**
 * Hosts can influence these texts, so line breaks are removed and the length is capped to fit chat services.
 */
const oneLine = (text: string): string => text.replaceAll(/[\p{Cc}\p{Zl}\p{Zp}]+/gu, ' ').slice(0, 500)

const titleOf = ({ type, sentence }: Message): string =>
  oneLine(type === 'over' ? `Over: ${sentence}` : sentence)

const linesOf = ({ type, lines, url }: Message): readonly string[] => [
  ...(type === 'over' ? [] : lines.slice(0, 2).map(oneLine)),
  url,
]

const textOf = (message: Message): string => [titleOf(message), ...linesOf(message)].join('\n')

const json = (body: object): Formed => ({
  headers: { 'content-type': 'application/json' },
  body: JSON.stringify(body),
})

const TEXT = { 'content-type': 'text/plain; charset=utf-8' } as const
const inAscii = (text: string): string => text.replaceAll(/[^ -~]/g, '?')
const SLACK: Readonly<Record<string, string>> = { '&': '&amp;', '<': '&lt;', '>': '&gt;' }

/** Formats an alert for each type of notification channel. None of them lets the text @-mention anyone. */
export const FORMS: Readonly<Record<ReceiverForm, (message: Message) => Formed>> = {
  webhook: json,
  slack: (message) => json({ text: textOf(message).replaceAll(/[&<>]/g, (sign) => SLACK[sign] ?? '') }),
  discord: (message) => json({ content: textOf(message), allowed_mentions: { parse: [] } }),
  ntfy: (message) => ({
    headers: {
      ...TEXT,
      title: `Drover${message.cluster === null ? '' : `: ${message.cluster}`}`,
      priority: message.type === 'begun' && message.mark === 'lost' ? 'high' : 'default',
      click: message.url,
    },
    body: textOf(message),
  }),
  email: (message) => ({
    headers: {
      ...TEXT,
      'mime-version': '1.0',
      subject: `[Drover] ${inAscii(titleOf(message)).slice(0, 200)}`,
      'auto-submitted': 'auto-generated',
    },
    body: `${textOf(message)}\n`,
  }),
}
