/** The disk state and settings that determine how a k3s server starts. */
export type ServerStartState = {
  /** True if etcd has run before, which means the member's write-ahead log exists. */
  readonly begun: boolean
  /** True if the member was removed from the cluster while k3s was running. */
  readonly tombstone: boolean
  /** True if the settings name a server to join. */
  readonly joins: boolean
  /** True if the settings have `cluster-init`. */
  readonly inits: boolean
}

/**
 * How a k3s server starts: as an existing `member`, by a `rejoin` after its removal, not at all (`refuse`),
 * by a first `join`, as a new etcd cluster that imports any SQLite data (`create`), or on `sqlite`.
 */
export type ServerStartMode = 'member' | 'rejoin' | 'refuse' | 'join' | 'create' | 'sqlite'

/** Existing etcd data takes precedence over all settings, and joining takes precedence over `cluster-init`. */
export const startModeOf = ({ begun, tombstone, joins, inits }: ServerStartState): ServerStartMode => {
  if (begun && !tombstone) return 'member'
  if (begun) return joins ? 'rejoin' : 'refuse'
  if (joins) return 'join'
  return inits ? 'create' : 'sqlite'
}
