import { useState } from 'preact/hooks'
import type { HostOverview } from '@drover/protocol'
import { compareNames, pluralize } from '@drover/protocol/summary'
import { usePage } from '../live/page-context.ts'
import { formatHardware, formatMegabytes, type HostStatusLabel, hostStatusLabel } from '../format.ts'
import { StatusIcon } from './status-icon.tsx'
import { type TableRow, Table } from './table.tsx'

/** Idle agents are collapsed when the table has more rows than this. */
const COLLAPSE_THRESHOLD = 12
const COLUMNS = [['Host'], ['Role'], ['Address'], ['Hardware'], ['Free disk'], ['Status']] as const
/**
 * The columns to use when a status text is longer than `from` characters. They omit hardware and disk to make
 * room.
 */
const LONG_STATUS_LAYOUT = { from: 40, columns: [['Host'], ['Role'], ['Address'], ['Status', 3]] } as const

const rowOf = (
  host: HostOverview,
  [mark, status]: HostStatusLabel,
  { isOfOne, isWordy }: { readonly isOfOne: boolean; readonly isWordy: boolean },
): TableRow => ({
  key: host.name,
  from: [host, status, isWordy],
  cells: () => [
    [<StatusIcon is={mark} />, <a href={`/h/${host.name}`}>{host.name}</a>],
    host.cluster && `${String(host.role)}${isOfOne ? '' : ` in ${host.cluster}`}`,
    host.ip,
    ...(isWordy
      ? []
      : [
          formatHardware(host),
          host.cpus > 0 && [formatMegabytes(host.freeMb), <span class="narrow"> free</span>],
        ]),
    <span class={mark === null ? 'soft' : undefined}>{status}</span>,
  ],
})

/** Lists hosts: those that aren't idle first, then servers, then agents. `isExpanded` disables collapsing. */
export const HostTable = ({
  hosts,
  isExpanded = false,
}: {
  readonly hosts: readonly HostOverview[]
  readonly isExpanded?: boolean
}) => {
  const { live, now, place } = usePage()
  const [isOpen, setOpen] = useState(isExpanded)
  const waits = new Map(live.clusters.map((cluster) => [cluster.name, cluster.waits]))
  const ranked = hosts.map((host) => {
    const status = hostStatusLabel(host, waits.get(host.cluster ?? '') ?? [], now)
    return { host, status, rank: status[0] === null ? ['server', 'agent', null].indexOf(host.role) : -1 }
  })
  const shown = ranked.filter(({ rank }) => isOpen || hosts.length <= COLLAPSE_THRESHOLD || rank !== 1)
  const isWordy = shown.some(({ status }) => status[1].length > LONG_STATUS_LAYOUT.from)
  const rows = shown
    .toSorted((a, b) => a.rank - b.rank || compareNames(a.host.name, b.host.name))
    .map(({ host, status }) => rowOf(host, status, { isOfOne: place.cluster !== '', isWordy }))
  const folded = hosts.length - shown.length
  return (
    <>
      <Table columns={isWordy ? LONG_STATUS_LAYOUT.columns : COLUMNS} rows={rows} />
      {!isExpanded && hosts.length > COLLAPSE_THRESHOLD && (isOpen || folded > 0) && (
        <p>
          <button aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
            {isOpen ? 'Hide idle agents' : `Show ${pluralize(folded, 'idle agent')}`}
          </button>
        </p>
      )}
    </>
  )
}
