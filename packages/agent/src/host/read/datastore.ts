import { sqliteRollbackPath } from '@drover/protocol'
import type { HostReader } from '../host.ts'
import { HOST_PATHS } from './k3s-markers.ts'
import { absolutePath, joinPath } from '../path.ts'

export const K3S_SERVER_FOLDER = joinPath(HOST_PATHS.data, 'server')

const DB = joinPath(K3S_SERVER_FOLDER, 'db')

/** The paths that show which datastore a k3s server uses. */
export const DATASTORE_PATHS = {
  folder: DB,
  sqlite: joinPath(DB, 'state.db'),
  /** Changes that SQLite hasn't yet written to the main file. */
  sqliteWal: joinPath(DB, 'state.db-wal'),
  /** k3s renames the SQLite file to this after migrating all its data to etcd. */
  migrated: joinPath(DB, 'state.db.migrated'),
  etcd: joinPath(DB, 'etcd'),
  /** Doesn't exist until the host has joined etcd. */
  member: joinPath(DB, 'etcd', 'member'),
  /** k3s writes this once the host's etcd member has been removed. */
  tombstone: joinPath(DB, 'etcd', 'tombstone'),
  /** If this exists, k3s treats etcd as initialized regardless of its settings. */
  wal: joinPath(DB, 'etcd', 'member', 'wal'),
} as const

/**
 * The datastores on a server's disk: an unmigrated SQLite database, an initialized etcd, and an already
 * migrated SQLite database.
 */
export type DatastoreOnDisk = { readonly sqlite: boolean; readonly etcd: boolean; readonly migrated: boolean }

/** Checks which datastores exist on disk. Both etcd and SQLite means an interrupted migration. */
export const readDatastoresOnDisk = async (host: HostReader): Promise<DatastoreOnDisk> => {
  const [sqlite, wal, migrated] = await Promise.all(
    [DATASTORE_PATHS.sqlite, DATASTORE_PATHS.wal, DATASTORE_PATHS.migrated].map((path) =>
      host.files.has(path),
    ),
  )
  return { sqlite: sqlite === true, etcd: wal === true, migrated: migrated === true }
}

/** Returns the size of the SQLite datastore, including its WAL. */
export const sqliteBytes = async (host: HostReader): Promise<number> => {
  const stats = await Promise.all(
    [DATASTORE_PATHS.sqlite, DATASTORE_PATHS.sqliteWal].map((path) => host.files.stat(path)),
  )
  return stats.reduce((sum, stat) => sum + (stat?.bytes ?? 0), 0)
}

/**
 * Returns a server's datastore type, or null if it has none. A migration to etcd counts as SQLite until it is
 * complete, even if only the rollback copy of the SQLite file is left.
 */
export const readDatastoreKind = async (
  host: HostReader,
  incarnation: number,
): Promise<'sqlite' | 'etcd' | null> => {
  const { sqlite, etcd, migrated } = await readDatastoresOnDisk(host)
  if (sqlite) return 'sqlite'
  if (etcd) return 'etcd'
  return !migrated && (await host.files.has(absolutePath(sqliteRollbackPath(incarnation)))) ? 'sqlite' : null
}
