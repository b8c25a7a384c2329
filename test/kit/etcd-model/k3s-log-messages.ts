/** The exact messages that k3s v1.36 logs about its etcd member. */
export const K3S_ETCD_LOG = {
  creates: 'Managed etcd cluster initializing',
  /** Logged while k3s waits for its own member. */
  notPromoted:
    'Failed to test etcd connection: this server has not yet been promoted from learner to voting member',
  silent:
    'Failed to test etcd connection: failed to get etcd status: rpc error: code = Unavailable desc = connection error: desc = "transport: Error while dialing: dial tcp 127.0.0.1:2379: connect: connection refused"',
  duplicate: 'duplicate node name found, please use a unique name for this node',
  removed: 'This node has been removed from the cluster - please restart k3s to rejoin the cluster',
  /** Logged instead of `removed` if k3s sees this error of etcd first. It then writes no tombstone. */
  stopping: 'etcd exited: server is stopping',
  rejoins: 'tombstone file has been detected, removing ${datadir}/server/db to rejoin the cluster',
  cannotRejoin:
    'tombstone file has been detected but --server is empty: backup and delete ${datadir}/server/db to create a new cluster, or set --server to rejoin the cluster',
  /** Logged when a first start was interrupted before the cluster's certificates were saved. */
  cut: 'failed to reconcile with local datastore: no bootstrap data found in datastore - check server token value and verify datastore integrity',
  /** Logged after a list of file names, when a server's disk has newer bootstrap data than its datastore. */
  newer:
    'newer than datastore and could cause a cluster outage. Remove the file(s) from disk and restart to be recreated from datastore.',
  resets: 'Starting etcd for new cluster, cluster-reset=true',
} as const

/** The fatal error of a join that retrying can't fix. */
export const joinFailedMessage = (why: string): string => `etcd cluster join failed: ${why}`

/** Logged while etcd temporarily refuses a joining server. */
export const joinWaitingMessage = (message: string): string =>
  `Waiting for other members to finish joining etcd cluster: ${message}`

/** The fatal error of a start that can't get the cluster's certificates. */
export const bootstrapFailedMessage = (why: string): string =>
  `Error: preparing server: failed to bootstrap cluster data: ${why}`

/** The fatal error of a cluster reset that can't open its snapshot or isn't allowed. */
export const resetFailedMessage = (why: string): string =>
  `Error: starting kubernetes: failed to start cluster: start managed database: ${why}`

/** The error of a restore when k3s's own token file is missing, even if the settings name another token file. */
export const missingTokenMessage = (path: string): string =>
  `Error: ${path} does not exist, please pass --token to complete the restoration`

/** The fatal error of a cluster reset whose snapshot doesn't exist. */
export const missingSnapshotMessage = (path: string): string =>
  resetFailedMessage(`etcd: snapshot path does not exist: ${path}`)

/** The line that etcd itself logs when a peer tells it of its removal. */
export const ETCD_REMOVED_LINE =
  '{"level":"warn","msg":"server error","error":"the member has been permanently removed from the cluster"}'
