import type { RollbackCopy } from '../../core/snapshots/select-cleanup.ts'
import type { HostReader } from '../host.ts'
import { K3S_SERVER_FOLDER } from './datastore.ts'
import { type AbsolutePath, joinPath } from '../path.ts'

const FILES = [['state.db'], ['state.db-wal'], ['state.db-shm'], ['etcd', 'member', 'snap', 'db']] as const
const WAL = ['etcd', 'member', 'wal'] as const

/**
 * Returns the folder that holds the datastore as it was before a restore. `incarnation` is the cluster's
 * restore counter after that restore.
 */
export const rollbackCopyPath = (incarnation: number): AbsolutePath =>
  joinPath(K3S_SERVER_FOLDER, `db.before-${String(incarnation)}`)

/** Returns the paths of the SQLite and etcd files that k3s writes to in a datastore folder. */
const filesOf = async (host: HostReader, folder: AbsolutePath): Promise<readonly AbsolutePath[]> => {
  const wal = (await host.files.list(joinPath(folder, ...WAL))) ?? []
  return [
    ...FILES.map((names) => joinPath(folder, ...names)),
    ...wal.map((name) => joinPath(folder, ...WAL, name)),
  ]
}

const readRollbackCopy = async (
  host: HostReader,
  incarnation: number,
): Promise<RollbackCopy & { readonly bytes: number }> => {
  const folder = rollbackCopyPath(incarnation)
  const paths = await filesOf(host, folder)
  const stats = await Promise.all([...paths, folder].map((path) => host.files.stat(path)))
  const files = stats.slice(0, paths.length).flatMap((stat) => stat ?? [])
  const known = files.length > 0 ? files : stats.flatMap((stat) => stat ?? [])
  return {
    name: `db.before-${String(incarnation)}`,
    at: Math.max(0, ...known.map(({ modifiedMs }) => modifiedMs)),
    bytes: files.reduce((sum, { bytes }) => sum + bytes, 0),
  }
}

/**
 * Lists the old datastore folders that restores kept for rollback. `incarnation` is the cluster's restore
 * counter: a folder with a higher number belongs to a restore in progress and is skipped. Each folder is
 * dated by k3s's last write to it, because a rename leaves no timestamp.
 */
export const readRollbackCopies = async (
  host: HostReader,
  incarnation: number,
): Promise<readonly (RollbackCopy & { readonly bytes: number })[]> => {
  const incarnations = ((await host.files.list(K3S_SERVER_FOLDER)) ?? [])
    .flatMap((name) => /^db\.before-([1-9]\d{0,8})$/.exec(name)?.[1] ?? [])
    .map(Number)
  return Promise.all(
    incarnations
      .filter((copyIncarnation) => copyIncarnation <= incarnation)
      .map((copyIncarnation) => readRollbackCopy(host, copyIncarnation)),
  )
}
