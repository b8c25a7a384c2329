import type { ComponentChildren } from 'preact'
import { byName, span } from '@drover/protocol/say'
import { usePage } from '../live/page.ts'
import { moment } from '../words.ts'

const piece = (text: string, at: number): ComponentChildren => {
  if (at % 2 === 0) return text
  return text.startsWith('`') ? <code>{text.slice(1, -1)}</code> : <span class="n">{text}</span>
}

/** A sentence in which commands are set apart, and short names don't break at their dashes. */
export const Text = ({ children }: { readonly children: string }) => (
  <>{children.split(/(`[^`]+`|(?<![\w-])\w{1,12}-\w{1,8}(?![\w-]))/).map(piece)}</>
)

/** A moment, or how long ago it was. */
export const Time = ({
  at,
  as = 'clock',
}: {
  readonly at: number
  readonly as?: 'clock' | 'seconds' | 'ago'
}) => {
  const [{ now }, utc] = [usePage(), new Date(at).toISOString()]
  return (
    <time class="n" dateTime={utc} title={utc}>
      {as === 'ago' ? `${span(now - at)} ago` : moment(at, now, as === 'seconds')}
    </time>
  )
}

/** Hosts by name, as links; of more than four the first three, and a link to all. */
export const Names = ({ hosts, all }: { readonly hosts: readonly string[]; readonly all: string }) => {
  const shown = hosts.toSorted(byName).slice(0, hosts.length > 4 ? 3 : 4)
  return (
    <>
      {shown.map((name, at) => [at > 0 && ', ', <a href={`/h/${name}`}>{name}</a>])}
      {hosts.length > 4 && [' and ', <a href={all}>{hosts.length - 3} more</a>]}
    </>
  )
}
