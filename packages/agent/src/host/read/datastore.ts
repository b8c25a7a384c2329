import { sqliteRollbackPath } from '@drover/protocol'
import { MAX_OLD_DATASTORES, OLD_DATASTORE_PATTERN, parseEtcdQuotaMb } from '@drover/protocol/etcd'
import type { HostReader } from '../host.ts'
import { HOST_PATHS } from './k3s-markers.ts'
import { absolutePath, type AbsolutePath, joinPath } from '../path.ts'
import { MIB } from '../../core/disk-space.ts'
import type { EtcdStatus } from '../../core/etcd/responses.ts'
import type { RollbackCopy } from '../../core/snapshots/retention.ts'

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
  memberName: joinPath(DB, 'etcd', 'name'),
  /** Marks the member as removed: at its next start, k3s renames the etcd folder and joins as a new member. */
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

/**
 * Lists the data that a migration to etcd or a new address has left, relative to k3s's server folder. Without
 * a complete etcd beside it, it may still be needed for a rollback.
 */
export const readOldDatastores = async (host: HostReader): Promise<readonly string[] | undefined> => {
  if (!(await host.files.has(DATASTORE_PATHS.wal))) return undefined
  const { sqlite, migrated } = await readDatastoresOnDisk(host)
  const names = [
    ...((await host.files.list(K3S_SERVER_FOLDER)) ?? []),
    ...(migrated ? ['db/state.db.migrated'] : []),
  ]
  const old = names.filter((name) => OLD_DATASTORE_PATTERN.test(name)).toSorted()
  return sqlite || old.length === 0 ? undefined : old.slice(0, MAX_OLD_DATASTORES)
}

type Host = Pick<HostReader, 'files' | 'etcd'>

/** k3s writes this file each time that it starts etcd. */
const ETCD_CONFIG = joinPath(DATASTORE_PATHS.etcd, 'config')
export const ETCD_DATABASE = joinPath(DATASTORE_PATHS.member, 'snap', 'db')

/** etcd raises its alarm when a request would pass the quota, and a request may have 1.5 MB. */
const MAX_REQUEST_MB = 2

/** Reads the quota that etcd was last started with. Before etcd 3.6, the status response omits the quota. */
export const readEtcdQuotaMb = async ({ files }: Host): Promise<number> =>
  parseEtcdQuotaMb((await files.text(ETCD_CONFIG)) ?? '')

const acceptsWrites = (status: EtcdStatus | null, quotaMb: number): boolean =>
  status !== null &&
  status.leader !== null &&
  status.space.full.length === 0 &&
  status.space.disk < quotaMb * MIB

/**
 * Returns the member's size and quota if it has reached that quota, and otherwise null. The database file can
 * be 16 MB larger than the size that etcd compares with the quota, so etcd's own figure is used if etcd
 * responds.
 */
export const readFullEtcd = async (host: Host): Promise<{ sizeMb: number; quotaMb: number } | null> => {
  const file = await host.files.stat(ETCD_DATABASE)
  if (file === null) return null
  const quotaMb = await readEtcdQuotaMb(host)
  const isAtQuota = (bytes: number): boolean => bytes / MIB >= quotaMb - MAX_REQUEST_MB
  if (!isAtQuota(file.bytes)) return null
  const status = await host.etcd.status()
  const bytes = status?.space.disk ?? file.bytes
  return isAtQuota(bytes) && !acceptsWrites(status, quotaMb)
    ? { sizeMb: Math.round(bytes / MIB), quotaMb }
    : null
}

const DATASTORE_FILES = [
  ['state.db'],
  ['state.db-wal'],
  ['state.db-shm'],
  ['etcd', 'member', 'snap', 'db'],
] as const
const WAL = ['etcd', 'member', 'wal'] as const

/**
 * Returns the folder that holds the datastore as it was before a restore. `incarnation` is the cluster's
 * restore counter after that restore.
 */
export const rollbackCopyPath = (incarnation: number): AbsolutePath =>
  joinPath(K3S_SERVER_FOLDER, `db.before-${String(incarnation)}`)

/** Returns the paths of the SQLite and etcd files that k3s writes to in a datastore folder. */
const datastoreFilesOf = async (host: HostReader, folder: AbsolutePath): Promise<readonly AbsolutePath[]> => {
  const wal = (await host.files.list(joinPath(folder, ...WAL))) ?? []
  return [
    ...DATASTORE_FILES.map((names) => joinPath(folder, ...names)),
    ...wal.map((name) => joinPath(folder, ...WAL, name)),
  ]
}

const readRollbackCopy = async (
  host: HostReader,
  incarnation: number,
): Promise<RollbackCopy & { readonly bytes: number }> => {
  const folder = rollbackCopyPath(incarnation)
  const paths = await datastoreFilesOf(host, folder)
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
