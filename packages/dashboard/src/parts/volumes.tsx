import type { Volume } from '@drover/protocol/volumes'
import { usePage, useQuery } from '../live/page-context.ts'
import { ActionButton } from './action-button.tsx'
import { Section } from './section.tsx'
import { StatusIcon } from './status-icon.tsx'
import { Table, type TableRow } from './table.tsx'
import { Time } from './text.tsx'

const COLUMNS = [['Claim'], ['State', 2], ['Last backup'], ['Size'], ['Restore']] as const

const rowOf = (cluster: string, { name, state, reason, backups: [newest] }: Volume): TableRow => ({
  key: name,
  cells: () => [
    name,
    [
      ['failed', 'shrunk', 'lost'].includes(state) && <StatusIcon is="lost" />,
      reason === null ? state : `${state}: ${reason}`,
    ],
    newest === undefined ? 'none' : <Time at={newest.at} />,
    newest && `${(newest.bytes / 1_000_000).toFixed(1)} MB`,
    newest && (
      <ActionButton route="volume.restore" request={{ params: { name: cluster }, body: { claims: [name] } }}>
        Restore…
      </ActionButton>
    ),
  ],
})

/** A cluster's PersistentVolumeClaims, each with its newest backup. */
export const VolumeSection = ({ cluster }: { readonly cluster: string }) => {
  const request = { params: { name: cluster }, query: {} }
  const volumes = useQuery('volume.list', request, Math.floor(usePage().now / 10_000)).value?.volumes ?? []
  return (
    volumes.length > 0 && (
      <Section title="Volumes">
        <Table columns={COLUMNS} rows={volumes.map((volume) => rowOf(cluster, volume))} />
      </Section>
    )
  )
}
