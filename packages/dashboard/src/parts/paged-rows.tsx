import type { ComponentChildren } from 'preact'
import { useState } from 'preact/hooks'
import { usePage } from '../live/page-context.ts'
import type { UsageByHost } from '../usage.ts'
import { ReadError } from './read-error.tsx'
import { useUsage } from './usage.tsx'

/** Up to this many hosts, tables aren't paged, so that the browser's search finds every row. */
const MAX_UNPAGED_HOSTS = 1_000
/** The rows per page. The names on one page must fit into a single usage request. */
const PAGE_SIZE = 50

type PagedRows<T> = {
  readonly shown: readonly T[]
  readonly usages: UsageByHost
  /** The page buttons, and why the usage couldn't be loaded. */
  readonly footer: ComponentChildren
}

/**
 * Selects the hosts or clusters that a table shows, and loads their usage unless it is `known`. Each host is
 * asked for its usage, so a large fleet is shown in pages.
 */
export const usePagedRows = <T extends { readonly name: string }>(
  rows: readonly T[],
  known?: UsageByHost,
): PagedRows<T> => {
  const isPaged = usePage().live.hosts.length > MAX_UNPAGED_HOSTS
  const [wanted, setPage] = useState(0)
  const last = isPaged ? Math.max(0, Math.ceil(rows.length / PAGE_SIZE) - 1) : 0
  const page = Math.min(wanted, last)
  const shown = isPaged ? rows.slice(page * PAGE_SIZE, (page + 1) * PAGE_SIZE) : rows
  const filter = isPaged
    ? {
        name: shown
          .map(({ name }) => name)
          .toSorted()
          .join(),
      }
    : {}
  const { usages, read } = useUsage(known === undefined && shown.length > 0 ? filter : null)
  const pager = last > 0 && (
    <p>
      <button disabled={page === 0} onClick={() => setPage(page - 1)}>
        Previous
      </button>{' '}
      Page {page + 1} of {last + 1}{' '}
      <button disabled={page === last} onClick={() => setPage(page + 1)}>
        Next
      </button>
    </p>
  )
  return { shown, usages: known ?? usages, footer: [<ReadError of={read} />, pager] }
}
