import { useState } from 'preact/hooks'
import type { LiveHost } from '@drover/protocol'
import { byName, count } from '@drover/protocol/say'
import { usePage } from '../live/page.ts'
import { hardwareOf, size, type Status, statusOf } from '../words.ts'
import { Mark } from './mark.tsx'
import { type Row, Table } from './table.tsx'

/** Idle agents are collapsed when the table has more rows than this. */
const MOST = 12
const COLUMNS = [['Host'], ['Role'], ['Address'], ['Hardware'], ['Free disk'], ['Status']] as const
/** A status longer than `from` characters replaces the hardware and disk columns. */
const WORDY = { from: 40, columns: [['Host'], ['Role'], ['Address'], ['Status', 3]] } as const

const rowOf = (
  host: LiveHost,
  [mark, status]: Status,
  { isOfOne, isWordy }: { readonly isOfOne: boolean; readonly isWordy: boolean },
): Row => ({
  key: host.name,
  from: [host, status, isWordy],
  cells: () => [
    [<Mark is={mark} />, <a href={`/h/${host.name}`}>{host.name}</a>],
    host.cluster && `${String(host.role)}${isOfOne ? '' : ` in ${host.cluster}`}`,
    host.ip,
    ...(isWordy
      ? []
      : [hardwareOf(host), host.cpus > 0 && [size(host.freeMb), <span class="narrow"> free</span>]]),
    <span class={mark === null ? 'soft' : undefined}>{status}</span>,
  ],
})

/** Lists hosts: those that aren't idle first, then servers, then agents. `isWhole` disables collapsing. */
export const HostTable = ({
  hosts,
  isWhole = false,
}: {
  readonly hosts: readonly LiveHost[]
  readonly isWhole?: boolean
}) => {
  const { live, now, place } = usePage()
  const [isOpen, setOpen] = useState(isWhole)
  const waits = new Map(live.clusters.map((cluster) => [cluster.name, cluster.waits]))
  const ranked = hosts.map((host) => {
    const status = statusOf(host, waits.get(host.cluster ?? '') ?? [], now)
    return { host, status, rank: status[0] === null ? ['server', 'agent', null].indexOf(host.role) : -1 }
  })
  const shown = ranked.filter(({ rank }) => isOpen || hosts.length <= MOST || rank !== 1)
  const isWordy = shown.some(({ status }) => status[1].length > WORDY.from)
  const rows = shown
    .toSorted((a, b) => a.rank - b.rank || byName(a.host.name, b.host.name))
    .map(({ host, status }) => rowOf(host, status, { isOfOne: place.cluster !== '', isWordy }))
  const folded = hosts.length - shown.length
  return (
    <>
      <Table columns={isWordy ? WORDY.columns : COLUMNS} rows={rows} />
      {!isWhole && hosts.length > MOST && (isOpen || folded > 0) && (
        <p>
          <button aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}>
            {isOpen ? 'Hide idle agents' : `Show ${count(folded, 'idle agent')}`}
          </button>
        </p>
      )}
    </>
  )
}
