import type { SnapshotResponse } from '@drover/protocol'
import type { BackupStatus, ListedBackup } from '@drover/protocol/backups'
import { nullIfNotFound } from '../cli-error.ts'
import type { Io } from '../io.ts'

/** A backed-up snapshot. */
export type BackupRow = SnapshotResponse & Partial<Pick<ListedBackup, 'id' | 'locations'>>

export const fetchBackupStatus = (io: Io, cluster: string | undefined): Promise<BackupStatus[]> =>
  io.client().call('backup-status.list', { query: cluster === undefined ? {} : { cluster } })

/** Fetches the snapshots of one cluster, or of all. */
export const fetchSnapshots = async (io: Io, cluster: string | undefined): Promise<SnapshotResponse[]> => {
  const client = io.client()
  if (cluster === undefined) return client.call('snapshot.list')
  return (await client.call('snapshot.list', { query: { cluster } }).catch(nullIfNotFound)) ?? []
}

const keyOf = ({ cluster, at, sha256 }: Pick<SnapshotResponse, 'cluster' | 'at' | 'sha256'>): string =>
  `${cluster} ${String(at)} ${sha256}`

/**
 * Lists the backups that the coordinator holds, with their locations, and the backups that exist only in
 * other locations.
 */
export const backupRowsOf = (
  snapshots: readonly SnapshotResponse[],
  statuses: readonly BackupStatus[],
): readonly BackupRow[] => {
  const known = statuses.flatMap(({ backups, earlierCluster }) =>
    backups.flatMap(({ snapshot, id, locations }) =>
      snapshot === null
        ? []
        : [{ snapshot: { ...snapshot, ...(earlierCluster && { earlierCluster }) }, id, locations }],
    ),
  )
  const details = new Map(known.map(({ snapshot, ...rest }) => [keyOf(snapshot), rest]))
  const local = snapshots.filter(({ copied }) => copied !== null)
  const listed = new Set(local.map(keyOf))
  return [
    ...local.map((snapshot) => ({ ...snapshot, ...details.get(keyOf(snapshot)) })),
    ...known
      .filter(({ snapshot }) => !listed.has(keyOf(snapshot)))
      .map(({ snapshot, ...rest }) => ({ ...snapshot, opens: null, host: null, copied: null, ...rest })),
  ].toSorted((a, b) => b.at - a.at)
}
