import type { ComponentChildren } from 'preact'
import { compareNames, formatDuration, formatUtcDate } from '@drover/protocol/summary'
import { useState } from 'preact/hooks'
import { usePage } from '../live/page-context.ts'
import { formatDateTime } from '../format.ts'

/** The coordinator writes times as `2027-03-01 14:05 UTC` or `2027-03-01T14:05Z`, and today's as `14:05 UTC`. */
const LocalTime = ({ utc }: { readonly utc: string }) => {
  const today = formatUtcDate(usePage().now)
  const at = Date.parse(
    `${utc.includes('-') ? '' : `${today}T`}${utc.replace(' UTC', 'Z').replace(' ', 'T')}`,
  )
  return Number.isNaN(at) ? utc : <Time at={at} as={/:.*:/.test(utc) ? 'seconds' : 'clock'} />
}

const COMMAND_TIME_OR_NAME =
  /(`[^`]+`|(?<![\w:.-])(?:\d{4}-\d\d-\d\d[ T])?\d\d:\d\d(?:(?::\d\d)? UTC|Z)|(?<![\w-])\w{1,12}-\w{1,8}(?![\w-]))/

const renderSegment = (text: string, at: number): ComponentChildren => {
  if (at % 2 === 0) return text
  if (text.startsWith('`')) return <code>{text.slice(1, -1)}</code>
  return text.includes(':') ? <LocalTime utc={text} /> : <span class="n">{text}</span>
}

/**
 * Renders backquoted commands as code and times in the viewer's time zone, and stops short names from
 * wrapping at their hyphens.
 */
export const FormattedText = ({ children }: { readonly children: string }) => (
  <>{children.split(COMMAND_TIME_OR_NAME).map(renderSegment)}</>
)

export const Paragraph = ({ children }: { readonly children: string }) => (
  <p>
    <FormattedText>{children}</FormattedText>
  </p>
)

export const Paragraphs = ({ lines }: { readonly lines: readonly string[] }) =>
  lines.map((line) => <Paragraph>{line}</Paragraph>)

export const BoldText = ({ children }: { readonly children: string }) => (
  <b>
    <FormattedText>{children}</FormattedText>
  </b>
)

/** Shows a timestamp as a clock time or as "… ago". */
export const Time = ({
  at,
  as = 'clock',
}: {
  readonly at: number
  readonly as?: 'clock' | 'seconds' | 'ago'
}) => {
  const { now } = usePage()
  const utc = new Date(at).toISOString()
  return (
    <time class="n" dateTime={utc} title={utc}>
      {as === 'ago' ? `${formatDuration(now - at)} ago` : formatDateTime(at, now, as === 'seconds')}
    </time>
  )
}

/** Links to hosts by name. With more than four hosts, shows the first three and a link to the full list. */
export const HostLinks = ({ hosts, all }: { readonly hosts: readonly string[]; readonly all: string }) => {
  const shown = hosts.toSorted(compareNames).slice(0, hosts.length > 4 ? 3 : 4)
  return (
    <>
      {shown.map((name, at) => [at > 0 && ', ', <a href={`/h/${name}`}>{name}</a>])}
      {hosts.length > 4 && [' and ', <a href={all}>{hosts.length - 3} more</a>]}
    </>
  )
}

export const CopyableCommand = ({ text }: { readonly text: string }) => {
  const [copied, setCopied] = useState('')
  return (
    <div class="command">
      <code>{text}</code>
      <button
        aria-live="polite"
        onClick={() => void navigator.clipboard.writeText(text).then(() => setCopied(text))}
      >
        {copied === text ? 'Copied' : 'Copy'}
      </button>
    </div>
  )
}
