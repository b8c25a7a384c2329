import type { HostId } from '@drover/protocol'
import type { BackupProvenance, CachedBackup } from '../../core/backups/choose-backups.ts'
import type { Db } from '../db.ts'

/**
 * A complete backup in the backup store, with its snapshot and when it arrived. Backups stored by an older
 * release have no UID until they are assigned one.
 */
export type BackupFile = Pick<CachedBackup, 'snapshot' | 'since' | 'archive' | 'legacyPath' | 'damage'> & {
  readonly uid?: string
}

/** A backup of a deleted cluster whose name has since been reused. */
export type EarlierClusterBackup = CachedBackup & { readonly uid: string }

/** Returns a backup's key in the in-memory maps. */
export const backupKey = (cluster: string, name: string): string => `${cluster}/${name}`

export type BackupName = { readonly cluster: string; readonly name: string }

/**
 * Stores which host uploaded a backup, and its snapshot's provenance (`word`). The file itself is already in
 * the backup store.
 */
export const writeBackupRow = async (db: Db, { snapshot, from, word }: CachedBackup): Promise<void> => {
  const { cluster, name, sha256 } = snapshot
  const columns = { sha256, host_id: from, word }
  await db
    .insertInto('copy')
    .values({ cluster, name, ...columns })
    .onConflict((on) => on.columns(['cluster', 'name']).doUpdateSet(columns))
    .execute()
}

/** Deletes the row of a removed backup. */
export const deleteBackupRow = async (db: Db, { cluster, name }: BackupName): Promise<void> => {
  await db.deleteFrom('copy').where('cluster', '=', cluster).where('name', '=', name).execute()
}

/** Deletes the row of an earlier cluster's backup, unless it now describes another snapshot. */
export const deleteEarlierBackupRow = async (db: Db, { snapshot }: EarlierClusterBackup): Promise<void> => {
  const { cluster, name, sha256 } = snapshot
  await db
    .deleteFrom('copy')
    .where('cluster', '=', cluster)
    .where('name', '=', name)
    .where('sha256', '=', sha256)
    .execute()
}

/**
 * Adds the stored uploader and provenance to each backup file. For a file without a row, the provenance is
 * inferred from its name.
 */
export const readBackupOrigins = async (
  db: Db,
  files: readonly BackupFile[],
): Promise<readonly (CachedBackup & BackupFile)[]> => {
  const rows = await db.selectFrom('copy').selectAll().execute()
  const origins = new Map(
    rows.map(({ cluster, name, sha256, host_id, word }) => [
      `${backupKey(cluster, name)} ${sha256}`,
      { from: host_id as HostId | null, word },
    ]),
  )
  return files.map((file) => {
    const { cluster, name, sha256 } = file.snapshot
    const word: BackupProvenance = name.startsWith('manual-') ? 'asked' : 'alone'
    return {
      ...file,
      ...(origins.get(`${backupKey(cluster, name)} ${sha256}`) ?? { from: null, word }),
    }
  })
}
