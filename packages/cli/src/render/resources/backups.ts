import type { BackupStatus, ListedBackup } from '@drover/protocol/backups'
import { formatDuration, formatSize } from '@drover/protocol/summary'
import type { BackupRow } from '../../queries/backups.ts'
import { sanitizeText } from '../../sanitize-text.ts'
import { alignColumns } from '../text/columns.ts'
import { type Column, type OutputFormat, renderList, type ResourceListing } from '../text/list-output.ts'
import { snapshotListing } from './listings.ts'

type Display = { readonly output: OutputFormat; readonly now: number; readonly columns: number }

const isTable = (output: OutputFormat): boolean => output === 'table' || output === 'wide'

const whereOf = (locations: ListedBackup['locations']): string => locations.map(({ name }) => name).join(', ')

const backupListing = (now: number): ResourceListing<BackupRow> => {
  const { name, columns, wide = [] } = snapshotListing(now)
  const withLocations = ([head, cell]: Column<BackupRow>): Column<BackupRow> => [
    head,
    (row) => (head === 'WHERE' && row.locations !== undefined ? whereOf(row.locations) : cell(row)),
  ]
  return {
    name,
    none: 'No cluster has a backup yet.',
    columns: columns.map(withLocations),
    wide: [...wide, ['ID', ({ id }) => id ?? '-']],
  }
}

const coordinatorListing = (now: number): ResourceListing<ListedBackup> => ({
  name: ({ name }) => name,
  none: 'The coordinator has no backup of its own state yet.',
  columns: [
    ['COORDINATOR BACKUP', ({ name }) => name],
    ['WHERE', ({ locations }) => whereOf(locations)],
    ['AGE', ({ at }) => formatDuration(now - at)],
    ['SIZE', ({ bytes }) => formatSize(bytes)],
  ],
})

const titleOf = ({ cluster, exposure }: BackupStatus): string =>
  cluster === null ? 'The coordinator' : `Cluster ${cluster}${exposure === null ? ' (deleted)' : ''}`

const renderSummary = (status: BackupStatus, columns: number): string => {
  const rows = status.summary.map(({ label, text }) => [`  ${label}`, text])
  return sanitizeText(`${[titleOf(status), ...alignColumns(rows, columns)].join('\n')}\n`)
}

const STATUS_NAMES: ResourceListing<BackupStatus> = {
  name: ({ cluster }) => cluster ?? '(coordinator)',
  none: 'There is no such cluster, and no backup of one. To list the clusters: drover get clusters',
  columns: [],
}

/** Renders `get backup-status`. */
export const renderBackupStatus = (statuses: readonly BackupStatus[], { output, columns }: Display): string =>
  isTable(output) && statuses.length > 0
    ? statuses.map((status) => renderSummary(status, columns)).join('\n')
    : renderList(statuses, STATUS_NAMES, output)

/** A snapshot has a row for each server that took it, and those rows look the same here. */
const distinctRows = (rows: readonly BackupRow[]): readonly BackupRow[] => [
  ...new Map(rows.map((row) => [row.id ?? row, row])).values(),
]

/** Renders `get backups`. Only the tables include the coordinator's own backups and the summaries. */
export const renderBackups = (
  rows: readonly BackupRow[],
  statuses: readonly BackupStatus[],
  display: Display,
): string => {
  const { output, now } = display
  if (!isTable(output)) return renderList(rows, backupListing(now), output)
  return [
    renderList(distinctRows(rows), backupListing(now), output),
    ...statuses
      .filter(({ cluster }) => cluster === null)
      .map(({ backups }) => renderList(backups, coordinatorListing(now), output)),
    ...(statuses.length === 0 ? [] : [renderBackupStatus(statuses, display)]),
  ].join('\n')
}
