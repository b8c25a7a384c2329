import type { JSX } from 'preact'
import type { StatusIconKind } from '@drover/protocol/summary'

const FILLED_STYLE = { fill: 'currentColor', stroke: 'none' } as const
const RING = { cx: 6, cy: 6, r: 4.25 } as const

const SHAPES: Readonly<Record<StatusIconKind, () => JSX.Element>> = {
  well: () => <circle {...RING} {...FILLED_STYLE} r={3} />,
  work: () => <circle {...RING} stroke-dasharray="20 7" />,
  wait: () => <path d="M4 2v8M8 2v8" />,
  next: () => <circle {...RING} r={2.5} />,
  done: () => <path d="m2 6.5 2.7 2.7L10 3" />,
  ask: () => <path {...FILLED_STYLE} d="M6 .5 11.5 6 6 11.5.5 6z" />,
  lost: () => <path d="m2 2 8 8m0-8-8 8" />,
  silent: () => <circle {...RING} stroke-dasharray="1.9 1.437" />,
}

/** The icon for a status. It is hidden from screen readers, because the status text is next to it. */
export const StatusIcon = ({ is }: { readonly is: StatusIconKind | null }) =>
  is && (
    <svg class={`mark ${is}`} aria-hidden="true" viewBox="0 0 12 12" stroke-width="1.5">
      {SHAPES[is]()}
    </svg>
  )
