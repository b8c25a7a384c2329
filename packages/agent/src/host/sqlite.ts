import type { StoredObject } from '../core/snapshots/stored-objects.ts'
import { type HostSubsystem, targetFromFirstArg } from './subsystem.ts'
import type { AbsolutePath } from './path.ts'

/**
 * A request to copy an SQLite database that may be in use. `count` is a query for one number, run on the
 * copy.
 */
export type DatabaseCopyRequest = {
  readonly from: AbsolutePath
  readonly to: AbsolutePath
  readonly count: string
}

/** Read-only access to the SQLite databases that k3s uses when it has no etcd. */
export type SqliteReader = {
  /**
   * Returns the Kubernetes object keys in an idle kine database, oldest first. Throws DroverError
   * snapshot.damaged.
   */
  readonly objectKeys: (database: AbsolutePath) => Promise<readonly string[]>
  /** Returns the objects in an idle kine database whose keys have one of these prefixes. */
  readonly objects: (database: AbsolutePath, prefixes: readonly string[]) => Promise<readonly StoredObject[]>
}

/** Access to SQLite databases, including copying them. */
export type SqliteWriter = SqliteReader & {
  /**
   * Makes a consistent copy of a live database in a new, durable, self-contained file (0600) and verifies it.
   * Resolves with the result of the count query. Throws DroverError snapshot.damaged.
   */
  readonly copy: (copy: DatabaseCopyRequest) => Promise<number>
  /** Overwrites these revisions' values in an idle kine database, all or none. */
  readonly replaceObjects: (database: AbsolutePath, objects: readonly StoredObject[]) => Promise<void>
}

/** The mutating methods of `host.sqlite`. */
export const SQLITE_MUTATIONS: HostSubsystem<SqliteReader, SqliteWriter> = {
  copy: ({ to }) => to,
  replaceObjects: targetFromFirstArg,
}
