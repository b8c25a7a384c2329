import { DroverError } from '@drover/protocol'
import { COUNT_KINE_OBJECTS_SQL } from '../../core/snapshots/meta.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { DATASTORE_PATHS, K3S_SERVER_FOLDER } from '../../host/read/datastore.ts'
import { type AbsolutePath, absolutePath, joinPath } from '../../host/path.ts'

/**
 * Files backed up along with the database. k3s could recreate them from the datastore and the token, but an
 * operator would expect to find them.
 */
const CREDENTIAL_PATHS = ['token', 'tls', 'cred'] as const

const stagingOf = (backupDir: AbsolutePath): AbsolutePath => absolutePath(`${backupDir}.copying`)

/** The path of the self-contained SQLite file in a backup. */
export const migrationBackupDbPath = (backupDir: AbsolutePath): AbsolutePath =>
  joinPath(backupDir, 'db', 'state.db')

const isSame = async (host: HostReader, from: AbsolutePath, to: AbsolutePath): Promise<boolean> => {
  const a = await host.files.sha256(from)
  const b = await host.files.sha256(to)
  return a !== null && a === b
}

/**
 * Copies a file or a directory tree, keeping modes. Skips other file types, and files that are already
 * identical.
 */
const copyTree = async (host: HostWriter, from: AbsolutePath, to: AbsolutePath): Promise<void> => {
  const stat = await host.files.stat(from)
  if (stat?.kind === 'file' && !(await isSame(host, from, to))) {
    await host.files.copy(from, to)
    await host.files.setMode(to, stat.mode)
  }
  if (stat?.kind !== 'folder') return
  await host.files.makeFolder(to, stat.mode)
  for (const name of (await host.files.list(from)) ?? [])
    await copyTree(host, joinPath(from, name), joinPath(to, name))
}

/** True if the backup is complete. It only gets its final name then. */
export const hasMigrationBackup = (host: HostReader, backupDir: AbsolutePath): Promise<boolean> =>
  host.files.has(backupDir)

/** True if a backup was started, whether or not it finished. */
export const isMigrationBackupStarted = async (host: HostReader, backupDir: AbsolutePath): Promise<boolean> =>
  (await hasMigrationBackup(host, backupDir)) || (await host.files.has(stagingOf(backupDir)))

/**
 * Starts a backup with the token, certificates and credentials, replacing any older backup. k3s only writes
 * these at startup, so it can keep running.
 */
export const beginMigrationBackup = async (host: HostWriter, backupDir: AbsolutePath): Promise<void> => {
  const staging = stagingOf(backupDir)
  await removeMigrationBackup(host, backupDir)
  await host.files.makeFolder(staging, 0o700)
  await host.files.makeFolder(joinPath(staging, 'db'), 0o700)
  for (const name of CREDENTIAL_PATHS)
    await copyTree(host, joinPath(K3S_SERVER_FOLDER, name), joinPath(staging, name))
}

/** Completes a backup with the datastore, which SQLite checks for integrity. k3s must be stopped. */
export const finishMigrationBackup = async (host: HostWriter, backupDir: AbsolutePath): Promise<void> => {
  const staging = stagingOf(backupDir)
  await host.sqlite.copy({
    from: DATASTORE_PATHS.sqlite,
    to: migrationBackupDbPath(staging),
    count: COUNT_KINE_OBJECTS_SQL,
  })
  await host.files.rename(staging, backupDir)
}

/**
 * Restores the SQLite datastore from the backup, which is kept. k3s must be stopped. The etcd data is removed
 * last, so that an interrupted restore is detected and repeated.
 */
export const restoreMigrationBackup = async (host: HostWriter, backupDir: AbsolutePath): Promise<void> => {
  if (!(await hasMigrationBackup(host, backupDir)))
    throw new DroverError(
      'k3s.to-etcd',
      `the rollback copy ${backupDir} no longer exists, so nothing was removed`,
    )
  for (const suffix of ['-wal', '-shm'])
    await host.files.remove(absolutePath(`${DATASTORE_PATHS.sqlite}${suffix}`))
  await host.files.copy(migrationBackupDbPath(backupDir), DATASTORE_PATHS.sqlite)
  for (const name of CREDENTIAL_PATHS)
    await copyTree(host, joinPath(backupDir, name), joinPath(K3S_SERVER_FOLDER, name))
  await host.files.remove(DATASTORE_PATHS.migrated)
  await host.files.removeTree(DATASTORE_PATHS.etcd)
}

/** Removes a backup, complete or not. It is renamed first, so that a half-removed one never looks complete. */
export const removeMigrationBackup = async (host: HostWriter, backupDir: AbsolutePath): Promise<void> => {
  await host.files.removeTree(stagingOf(backupDir))
  if (!(await hasMigrationBackup(host, backupDir))) return
  await host.files.rename(backupDir, stagingOf(backupDir))
  await host.files.removeTree(stagingOf(backupDir))
}
