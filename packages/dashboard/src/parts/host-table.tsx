import { useState } from 'preact/hooks'
import type { HostOverview } from '@drover/protocol'
import { compareNames, pluralize } from '@drover/protocol/summary'
import { usePage } from '../live/page-context.ts'
import { type HostStatusLabel, hostStatusLabel, maintenanceMarks, nodeStatus } from '../format.ts'
import type { UsageByHost } from '../usage.ts'
import { StatusIcon } from './status-icon.tsx'
import { type TableRow, Table } from './table.tsx'
import { RESOURCES, usageMeters } from './usage.tsx'
import { usePagedRows } from './paged-rows.tsx'

/** Idle agents that aren't cordoned are collapsed when the table has more rows than this. */
const COLLAPSE_THRESHOLD = 12
const COLUMNS = ['Host', 'Role', 'Address', 'k3s', 'Node', ...RESOURCES, 'Status'].map(
  (name) => [name] as const,
)

const rowOf = (
  host: HostOverview,
  [mark, status]: HostStatusLabel,
  { isOfOne, usages }: { readonly isOfOne: boolean; readonly usages: UsageByHost },
): TableRow => ({
  key: host.name,
  from: [host, status, JSON.stringify(usages.get(host.name))],
  cells: () => [
    [<StatusIcon is={mark} />, <a href={`/h/${host.name}`}>{host.name}</a>],
    host.cluster === null ? (
      <span class="soft">{nodeStatus(host)}</span>
    ) : (
      `${String(host.role)}${isOfOne ? '' : ` in ${host.cluster}`}`
    ),
    host.ip,
    host.version,
    host.cluster && (
      <span class={host.others.node === 'notReady' ? 'lost' : undefined}>{nodeStatus(host)}</span>
    ),
    ...usageMeters([host], usages),
    [...(mark === null ? [] : [status]), ...maintenanceMarks(host)].join('; '),
  ],
})

/** Lists hosts: those that aren't idle first, then servers, then agents. `isExpanded` disables collapsing. */
export const HostTable = ({
  hosts,
  usages: known,
  isExpanded = false,
}: {
  readonly hosts: readonly HostOverview[]
  readonly usages?: UsageByHost
  readonly isExpanded?: boolean
}) => {
  const { live, now, place } = usePage()
  const [isOpen, setOpen] = useState(isExpanded)
  const waits = new Map(live.clusters.map((cluster) => [cluster.name, cluster.waits]))
  const ranked = hosts.map((host) => {
    const status = hostStatusLabel(host, waits.get(host.cluster ?? '') ?? [], now)
    return {
      name: host.name,
      host,
      status,
      rank: status[0] === null ? ['server', 'agent', null].indexOf(host.role) : -1,
    }
  })
  const listed = ranked.filter(
    ({ rank, host }) => isOpen || hosts.length <= COLLAPSE_THRESHOLD || rank !== 1 || host.cordoned,
  )
  const sorted = listed.toSorted((a, b) => a.rank - b.rank || compareNames(a.name, b.name))
  const { shown, usages, footer } = usePagedRows(sorted, known)
  const rows = shown.map(({ host, status }) => rowOf(host, status, { isOfOne: place.cluster !== '', usages }))
  const folded = hosts.length - listed.length
  return (
    <>
      <Table kind="hosts" columns={COLUMNS} rows={rows} />
      {footer}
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
