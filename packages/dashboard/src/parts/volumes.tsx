import { useState } from 'preact/hooks'
import type { Volume } from '@drover/protocol/volumes'
import { usePage, useQuery } from '../live/page-context.ts'
import { ActionButton, useHasPermission } from './action-button.tsx'
import { BackupFiles } from './backup-files.tsx'
import { Section } from './section.tsx'
import { StatusIcon } from './status-icon.tsx'
import { Table, type TableRow } from './table.tsx'
import { Time } from './text.tsx'

const COLUMNS = [['Claim'], ['State', 2], ['Last backup'], ['Size'], ['Restore']] as const

const rowOf = (
  cluster: string,
  { name, state, reason, backups: [newest] }: Volume,
  onBrowse: (() => void) | false,
): TableRow => ({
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
      <span class="links">
        <ActionButton
          route="volume.restore"
          request={{ params: { name: cluster }, body: { claims: [name] } }}
        >
          Restore…
        </ActionButton>
        {onBrowse && <button onClick={onBrowse}>Files</button>}
      </span>
    ),
  ],
})

/** A cluster's PersistentVolumeClaims, each with its newest backup. */
export const VolumeSection = ({ cluster }: { readonly cluster: string }) => {
  const request = { params: { name: cluster }, query: {} }
  const volumes = useQuery('volume.list', request, Math.floor(usePage().now / 10_000)).value?.volumes ?? []
  const [browsed, setBrowsed] = useState('')
  const mayBrowse = useHasPermission('admin')
  const open = volumes.find(({ name }) => name === browsed)
  return (
    volumes.length > 0 && (
      <>
        <Section title="Volumes">
          <Table
            columns={COLUMNS}
            rows={volumes.map((volume) =>
              rowOf(cluster, volume, mayBrowse && (() => setBrowsed(volume.name))),
            )}
          />
        </Section>
        {open && <BackupFiles key={browsed} cluster={cluster} volume={open} />}
      </>
    )
  )
}
