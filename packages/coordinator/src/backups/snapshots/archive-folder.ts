import type { BackupManifest } from '@drover/protocol/backups'
import type { DataDir } from '../../system/data-dir.ts'
import { makeBackupFolder } from './backup-folders.ts'

/** Returns the folder in which the coordinator keeps an archive, and finds it at startup. */
export const archiveFolderOf = async (
  dataDir: DataDir,
  { cluster }: Pick<BackupManifest, 'cluster'>,
): Promise<string> =>
  cluster === null
    ? dataDir.coordinatorBackups
    : makeBackupFolder(dataDir.snapshots, cluster.snapshot.cluster, cluster.uid)
