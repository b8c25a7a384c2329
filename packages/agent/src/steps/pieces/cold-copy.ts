import { DroverError } from '@drover/protocol'
import { COUNT_OBJECTS } from '../../core/snapshots/meta.ts'
import type { HostReader, HostWriter } from '../../host/host.ts'
import { DATASTORE, K3S_SERVER } from '../../host/read/datastore.ts'
import { type AbsolutePath, absolutePath, below } from '../../host/path.ts'

/**
 * Files backed up along with the database. k3s could recreate them from the datastore and the token, but an
 * operator would expect to find them.
 */
const BESIDE = ['token', 'tls', 'cred'] as const

const stagingOf = (copy: AbsolutePath): AbsolutePath => absolutePath(`${copy}.copying`)

/** The path of the self-contained SQLite file in a backup. */
export const copiedDatabase = (copy: AbsolutePath): AbsolutePath => below(copy, 'db', 'state.db')

const isSame = async (host: HostReader, from: AbsolutePath, to: AbsolutePath): Promise<boolean> => {
  const [a, b] = [await host.files.sha256(from), await host.files.sha256(to)]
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
    await copyTree(host, below(from, name), below(to, name))
}

/** True if the backup is complete. It only gets its final name then. */
export const isCopied = (host: HostReader, copy: AbsolutePath): Promise<boolean> => host.files.has(copy)

/** True if a backup was started, whether or not it finished. */
export const isCopyBegun = async (host: HostReader, copy: AbsolutePath): Promise<boolean> =>
  (await isCopied(host, copy)) || (await host.files.has(stagingOf(copy)))

/**
 * Starts a backup with the token, certificates and credentials, replacing any older backup. k3s only writes
 * these at startup, so it can keep running.
 */
export const beginCopy = async (host: HostWriter, copy: AbsolutePath): Promise<void> => {
  const staging = stagingOf(copy)
  await dropCopy(host, copy)
  await host.files.makeFolder(staging, 0o700)
  await host.files.makeFolder(below(staging, 'db'), 0o700)
  for (const name of BESIDE) await copyTree(host, below(K3S_SERVER, name), below(staging, name))
}

/** Completes a backup with the datastore, which SQLite checks for integrity. k3s must be stopped. */
export const endCopy = async (host: HostWriter, copy: AbsolutePath): Promise<void> => {
  const staging = stagingOf(copy)
  await host.sqlite.copy({ from: DATASTORE.sqlite, to: copiedDatabase(staging), count: COUNT_OBJECTS })
  await host.files.rename(staging, copy)
}

/**
 * Restores the SQLite datastore from the backup, which is kept. k3s must be stopped. The etcd data is removed
 * last, so that an interrupted restore is detected and repeated.
 */
export const goBackToCopy = async (host: HostWriter, copy: AbsolutePath): Promise<void> => {
  if (!(await isCopied(host, copy)))
    throw new DroverError('k3s.to-etcd', `the copy ${copy} no longer exists, so nothing was removed`)
  for (const end of ['-wal', '-shm']) await host.files.remove(absolutePath(`${DATASTORE.sqlite}${end}`))
  await host.files.copy(copiedDatabase(copy), DATASTORE.sqlite)
  for (const name of BESIDE) await copyTree(host, below(copy, name), below(K3S_SERVER, name))
  await host.files.remove(DATASTORE.migrated)
  await host.files.removeTree(DATASTORE.etcd)
}

/**
 * Removes a backup, complete or not. It is renamed first, so that a half-removed one never looks complete.
 */
export const dropCopy = async (host: HostWriter, copy: AbsolutePath): Promise<void> => {
  await host.files.removeTree(stagingOf(copy))
  if (!(await isCopied(host, copy))) return
  await host.files.rename(copy, stagingOf(copy))
  await host.files.removeTree(stagingOf(copy))
}
