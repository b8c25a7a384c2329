/** What k3s v1.36 logs of its member of etcd, to the letter. */
export const K3S_SAYS = {
  creates: 'Managed etcd cluster initializing',
  /** While it waits for its own member. */
  notPromoted:
    'Failed to test etcd connection: this server has not yet been promoted from learner to voting member',
  silent:
    'Failed to test etcd connection: failed to get etcd status: rpc error: code = Unavailable desc = connection error: desc = "transport: Error while dialing: dial tcp 127.0.0.1:2379: connect: connection refused"',
  duplicate: 'duplicate node name found, please use a unique name for this node',
  removed: 'This node has been removed from the cluster - please restart k3s to rejoin the cluster',
  rejoins: 'tombstone file has been detected, removing ${datadir}/server/db to rejoin the cluster',
  cannotRejoin:
    'tombstone file has been detected but --server is empty: backup and delete ${datadir}/server/db to create a new cluster, or set --server to rejoin the cluster',
  /** A first start was cut short before the cluster's certificates were saved. */
  cut: 'failed to reconcile with local datastore: no bootstrap data found in datastore - check server token value and verify datastore integrity',
  /** After the files, where a server's disk has later bootstrap data than its datastore. */
  newer:
    'newer than datastore and could cause a cluster outage. Remove the file(s) from disk and restart to be recreated from datastore.',
  resets: 'Starting etcd for new cluster, cluster-reset=true',
} as const

/** A join that asking again would not mend ends with this. */
export const failedToJoin = (why: string): string => `etcd cluster join failed: ${why}`

/** While etcd does not take it in yet. */
export const waitsToJoin = (message: string): string =>
  `Waiting for other members to finish joining etcd cluster: ${message}`

/** A start that gets no certificates ends with this. */
export const failedToBootstrap = (why: string): string =>
  `Error: preparing server: failed to bootstrap cluster data: ${why}`

/** A reset that cannot open its snapshot, or must not be done, ends with this. */
export const failedToReset = (why: string): string =>
  `Error: starting kubernetes: failed to start cluster: start managed database: ${why}`

/** Why a restore is refused where k3s has no token of its own, whatever file its settings name. */
export const noToken = (path: string): string =>
  `Error: ${path} does not exist, please pass --token to complete the restoration`

/** Why a reset ends where there is no such snapshot. */
export const noSnapshot = (path: string): string =>
  failedToReset(`etcd: snapshot path does not exist: ${path}`)
