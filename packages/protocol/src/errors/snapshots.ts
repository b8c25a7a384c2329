import type { ErrorEntry } from './entry.ts'

/** Errors for snapshots, backups, their targets and drills, and standby coordinators. */
export const SNAPSHOT_ERRORS = {
  'snapshot.none': {
    status: 409,
    retryable: true,
    cause: "The host isn't a running server with data of its own, so there is nothing to snapshot.",
    remedy: 'Find the server with `drover status`; start the cluster first.',
  },
  'etcd.copy': {
    status: 502,
    retryable: true,
    cause: "The server's etcd member didn't deliver a complete copy of its data.",
    remedy:
      "The message has etcd's error. Check the members with `drover get members CLUSTER`; if they are healthy, take the snapshot again.",
  },
  'etcd.none': {
    status: 409,
    retryable: false,
    cause: 'The cluster keeps its data in SQLite, so it has no etcd members.',
    remedy: 'See its server with `drover describe cluster CLUSTER`.',
  },
  'snapshot.exists': {
    status: 409,
    retryable: false,
    cause:
      'The host already has a snapshot with this name, from another cluster or from one that was deleted.',
    remedy: 'Delete it with `drover snapshot delete CLUSTER NAME`, then run `drover retry RUN`.',
  },
  'snapshot.unknown': {
    status: 404,
    retryable: false,
    cause: 'The host has no complete snapshot with this name.',
    remedy: 'List them with `drover get snapshots`.',
  },
  'snapshot.damaged': {
    status: 422,
    retryable: false,
    cause:
      "The datastore or the snapshot is damaged: it fails the check of SQLite or etcd, or isn't the file that was taken.",
    remedy:
      'In a restore, run `drover retry RUN`: it fetches the backup if the coordinator has one. Otherwise run `drover restore CLUSTER --latest`, which takes the newest good snapshot.',
  },
  'snapshot.datastore': {
    status: 409,
    retryable: false,
    cause:
      "The snapshot is from the other datastore: SQLite data can't be restored to etcd, nor etcd data to SQLite.",
    remedy:
      'Choose a snapshot taken since the cluster has used its current datastore: `drover get snapshots CLUSTER`.',
  },
  'snapshot.cluster': {
    status: 409,
    retryable: false,
    cause: 'The snapshot belongs to another cluster.',
    remedy: 'Choose one of this cluster: `drover get snapshots CLUSTER`.',
  },
  'snapshot.token': {
    status: 409,
    retryable: false,
    cause: "The snapshot needs another server token than the one on the host: k3s wouldn't start with it.",
    remedy: 'Choose a snapshot that was taken with the current token.',
  },
  'snapshot.version': {
    status: 409,
    retryable: false,
    cause: 'The snapshot was taken by a newer k3s than the one on the host.',
    remedy: 'Apply a spec with that version or a later one, then restore.',
  },
  'snapshot.last': {
    status: 409,
    retryable: false,
    cause: "This is the cluster's last good snapshot.",
    remedy: 'Take another one first: `drover snapshot create CLUSTER`.',
  },
  'copy.ticket': {
    status: 401,
    retryable: true,
    cause:
      "The ticket belongs to an order that isn't running or to another snapshot, or the backup is already complete.",
    remedy: 'Nothing to do: the next order brings a new ticket.',
  },
  'copy.range': {
    status: 409,
    retryable: true,
    cause:
      "The upload doesn't start at the current offset of the backup, or its length doesn't match the remainder.",
    remedy: 'Query the current offset, and continue from there.',
  },
  'copy.cut': {
    status: 400,
    retryable: true,
    cause: 'The upload ended early.',
    remedy: 'Continue from where it ended; what has arrived is kept.',
  },
  'copy.space': {
    status: 507,
    retryable: true,
    cause: "The coordinator's disk doesn't have enough space for the backup.",
    remedy: 'Free as much as the message says, or delete old backups: `drover get backups`.',
  },
  'copy.unreached': {
    status: 502,
    retryable: true,
    cause:
      "The host can't reach the coordinator over HTTPS at any of its addresses, or the connection keeps breaking.",
    remedy:
      'Check that the addresses from `drover init --advertise URL` lead from the host to the coordinator; the upload is retried and resumes where it stopped.',
  },
  'copy.fetching': {
    status: 409,
    retryable: true,
    cause: 'Only a target or a host has this backup, and the coordinator has started to fetch it.',
    remedy:
      'Repeat the request in a moment. If the fetch keeps failing, check `drover backup target list`, or choose another snapshot from `drover get snapshots`.',
  },
  'copy.unknown': {
    status: 404,
    retryable: false,
    cause: 'The coordinator has no backup of this snapshot.',
    remedy: 'List them with `drover get snapshots`.',
  },
  'copy.damaged': {
    status: 422,
    retryable: false,
    cause:
      "The backup on the coordinator can't be opened: it is incomplete, was changed, or belongs to another cluster.",
    remedy:
      'If a server still has the snapshot, Drover backs it up again within a minute. Otherwise use another one: `drover get snapshots CLUSTER`.',
  },
  'backup.key': {
    status: 422,
    retryable: false,
    cause: "The backup isn't encrypted to this key.",
    remedy: "Use the recovery key whose public half is among the `recipients` in the backup's manifest.",
  },
  'backup.signature': {
    status: 422,
    retryable: false,
    cause: "The backup's manifest is damaged, or another coordinator signed it.",
    remedy: 'Use another backup, or another copy of this one: `drover get backups`.',
  },
  'schedule.unknown': {
    status: 422,
    retryable: false,
    cause: "The host can't use the schedule: it doesn't know the time zone, or rejects the cron expression.",
    remedy: 'Correct `snapshots` in the spec; UTC works everywhere.',
  },

  // The targets to which backups are uploaded.
  'target.denied': {
    status: 422,
    retryable: false,
    cause: "The S3 server refuses the target's credentials, or they lack a permission.",
    remedy:
      'Use a key that may list the bucket and read, write and delete its objects. For a target that exists: `drover backup target update NAME --credentials-file FILE`.',
  },
  'target.unreachable': {
    status: 422,
    retryable: true,
    cause: "The target doesn't respond, or keeps failing.",
    remedy: "Check that it is up, and that the coordinator's machine can reach it. Then try again.",
  },
  'target.unusable': {
    status: 422,
    retryable: false,
    cause: "The target responds, but can't keep backups: it is missing, full or set up wrongly.",
    remedy: 'Correct what the message names, then try again.',
  },

  // Standby coordinators.
  'coordinator.standby': {
    status: 503,
    retryable: true,
    cause: 'This coordinator is a standby, or is waiting for PostgreSQL. It did nothing with the request.',
    remedy:
      'Send the request to the active coordinator. The header Drover-Coordinators lists all addresses. If none is active, check PostgreSQL.',
  },

  'namespace.objects': {
    status: 409,
    retryable: false,
    cause: "Some objects of a namespace's restore couldn't be created, or a restored workload doesn't run.",
    remedy: 'Do what the message says. Another restore creates only what is still missing.',
  },
  'namespace.size': {
    status: 409,
    retryable: false,
    cause: 'The namespace has too many objects to be restored by itself, or they are too large.',
    remedy: 'Apply its manifests again and restore its volumes, or restore the whole cluster.',
  },

  // Restore drills.
  'drill.host': {
    status: 409,
    retryable: true,
    cause: "The server can't run a restore drill: it lacks memory, disk space or namespaces.",
    remedy: 'Free as much as the message says, then run `drover backup verify CLUSTER`.',
  },
  'drill.failed': {
    status: 422,
    retryable: false,
    cause: "k3s didn't start on the backup, objects were missing, or its Secrets couldn't be read.",
    remedy:
      'Take a new snapshot with `drover snapshot create CLUSTER`, then run `drover backup verify CLUSTER`.',
  },
} as const satisfies Record<string, ErrorEntry>
