import type { ComponentChildren } from 'preact'
import { compareNames, formatDuration } from '@drover/protocol/summary'
import { useState } from 'preact/hooks'
import { usePage } from '../live/page-context.ts'
import { formatDateTime } from '../format.ts'

const renderSegment = (text: string, at: number): ComponentChildren => {
  if (at % 2 === 0) return text
  return text.startsWith('`') ? <code>{text.slice(1, -1)}</code> : <span class="n">{text}</span>
}

/** Renders backquoted commands as code, and stops short names from wrapping at their hyphens. */
export const FormattedText = ({ children }: { readonly children: string }) => (
  <>{children.split(/(`[^`]+`|(?<![\w-])\w{1,12}-\w{1,8}(?![\w-]))/).map(renderSegment)}</>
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
