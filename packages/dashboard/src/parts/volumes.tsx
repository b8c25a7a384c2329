import { useState } from 'preact/hooks'
import { formatNameList, formatSize } from '@drover/protocol/summary'
import type { Volume } from '@drover/protocol/volumes'
import { useSectionQuery, usePollingRound, withReportedError } from '../live/page-context.ts'
import { ActionButton, useHasPermission } from './action-button.tsx'
import { BackupFiles } from './backup-files.tsx'
import { StatusIcon } from './status-icon.tsx'
import { type TableRow, TableSection } from './table.tsx'
import { Time } from './text.tsx'

const COLUMNS = [['Claim'], ['State', 2], ['Last backup'], ['Size'], ['Restore']] as const

type RestoreProps = {
  readonly cluster: string
  readonly volume: Volume
  readonly all: readonly Volume[]
  /** The ID of the selected backup. Without one, the coordinator chooses. */
  readonly chosen: string | undefined
}

/** Plans the restore of a claim together with the rest of its backup's set. */
const RestoreButton = ({
  cluster,
  volume: { name, state, backups, defaultBackup },
  all,
  chosen,
}: RestoreProps) => {
  const params = { name: cluster }
  if (backups.length === 0)
    return (
      state === 'lost' && (
        <ActionButton route="volume.restore" request={{ params, body: { claims: [name], empty: true } }}>
          Start empty…
        </ActionButton>
      )
    )
  const { together = [] } = backups.find(({ id }) => id === (chosen ?? defaultBackup)) ?? {}
  const others = all
    .filter((one) => one.name !== name && together.includes(one.name) && one.backups.length > 0)
    .map((one) => one.name)
  return (
    <ActionButton
      route="volume.restore"
      request={{ params, body: { claims: [name, ...others], backup: chosen } }}
    >
      Restore{others.length > 0 && ` with ${formatNameList(others)}`}…
    </ActionButton>
  )
}

const rowOf = (props: RestoreProps, onBrowse: (() => void) | false): TableRow => {
  const {
    name,
    state,
    reason,
    backups: [newest],
  } = props.volume
  return {
    key: name,
    cells: () => [
      name,
      [
        ['failed', 'shrunk', 'unreliable', 'lost'].includes(state) && <StatusIcon is="lost" />,
        reason === null ? state : `${state}: ${reason}`,
      ],
      newest === undefined ? 'none' : <Time at={newest.at} />,
      newest && formatSize(newest.bytes),
      <span class="links">
        <RestoreButton {...props} />
        {newest && onBrowse && <button onClick={onBrowse}>Files</button>}
      </span>,
    ],
  }
}

/** A cluster's PersistentVolumeClaims, each with its newest backup. */
export const VolumeSection = ({ cluster }: { readonly cluster: string }) => {
  const request = { params: { name: cluster }, query: {} }
  const read = withReportedError(useSectionQuery('volume.list', request, usePollingRound(10_000)))
  const all = read.value?.volumes ?? []
  const [browsed, setBrowsed] = useState<{ readonly name?: string; readonly backup?: string }>({})
  const mayBrowse = useHasPermission('admin')
  const open = all.find(({ name }) => name === browsed.name)
  const propsOf = (volume: Volume) => ({
    cluster,
    volume,
    all,
    chosen: volume === open ? browsed.backup : undefined,
  })
  return (
    <>
      <TableSection
        title="Volumes"
        read={read}
        columns={COLUMNS}
        rows={all.map((volume) =>
          rowOf(propsOf(volume), mayBrowse && (() => setBrowsed({ name: volume.name }))),
        )}
      />
      {open && (
        <BackupFiles
          key={open.name}
          cluster={cluster}
          volume={open}
          backup={{
            value: browsed.backup ?? open.defaultBackup ?? '',
            onInput: ({ currentTarget }) => setBrowsed({ ...browsed, backup: currentTarget.value }),
          }}
        >
          <RestoreButton {...propsOf(open)} />
        </BackupFiles>
      )}
    </>
  )
}
