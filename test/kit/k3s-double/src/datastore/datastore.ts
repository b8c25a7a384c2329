/** One stored object with the revision that last changed it. */
export type DatastoreEntry = { readonly key: string; readonly value: string; readonly revision: number }

/** A server's store for objects and bootstrap data, backed by SQLite or the local etcd member. */
export type Datastore = {
  readonly kind: 'sqlite' | 'etcd'
  readonly get: (key: string) => Promise<DatastoreEntry | undefined>
  readonly list: (prefix: string) => Promise<DatastoreEntry[]>
  /**
   * Writes a value and returns its revision. With `over`, writes only if that is the key's current revision
   * (0 for a missing key), and returns undefined otherwise.
   */
  readonly put: (key: string, value: string, over?: number) => Promise<number | undefined>
  readonly remove: (key: string) => Promise<boolean>
  readonly close: () => void
}
