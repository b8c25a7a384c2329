import { useState } from 'preact/hooks'
import { formatSize } from '@drover/protocol/summary'
import type { Volume } from '@drover/protocol/volumes'
import { useSectionQuery, usePollingRound, withReportedError } from '../live/page-context.ts'
import { ActionButton, useHasPermission } from './action-button.tsx'
import { BackupFiles } from './backup-files.tsx'
import { StatusIcon } from './status-icon.tsx'
import { type TableRow, TableSection } from './table.tsx'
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
      ['failed', 'shrunk', 'unreliable', 'lost'].includes(state) && <StatusIcon is="lost" />,
      reason === null ? state : `${state}: ${reason}`,
    ],
    newest === undefined ? 'none' : <Time at={newest.at} />,
    newest && formatSize(newest.bytes),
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
  const read = withReportedError(useSectionQuery('volume.list', request, usePollingRound(10_000)))
  const volumes = read.value?.volumes ?? []
  const [browsed, setBrowsed] = useState('')
  const mayBrowse = useHasPermission('admin')
  const open = volumes.find(({ name }) => name === browsed)
  return (
    <>
      <TableSection
        title="Volumes"
        read={read}
        columns={COLUMNS}
        rows={volumes.map((volume) => rowOf(cluster, volume, mayBrowse && (() => setBrowsed(volume.name))))}
      />
      {open && <BackupFiles key={browsed} cluster={cluster} volume={open} />}
    </>
  )
}
