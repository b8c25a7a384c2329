import type { ErrorEntry } from './entry.ts'

/** Errors of etcd's compaction and defragmentation. */
export const ETCD_ERRORS = {
  'etcd.not-used': {
    status: 409,
    retryable: false,
    cause: 'The cluster stores its data in SQLite, which has no quota and needs no defragmentation.',
    remedy: 'There is nothing to do.',
  },
  'etcd.refused': {
    status: 409,
    retryable: true,
    cause: "etcd can't be defragmented now, for example because a member is down.",
    remedy: 'Do what the message says, then run `drover etcd defrag CLUSTER`.',
  },
  'etcd.member-down': {
    status: 409,
    retryable: true,
    cause: "An etcd member isn't responding, or can't reach another one.",
    remedy: 'Find the cause with `drover doctor CLUSTER` and fix it, then run `drover etcd defrag CLUSTER`.',
  },
  'etcd.disk-space': {
    status: 409,
    retryable: true,
    cause: 'Defragmenting writes a copy of the data in use, and the disk has no room for it.',
    remedy: 'Free that much space on the server, then run `drover etcd defrag CLUSTER`.',
  },
  'etcd.maintenance': {
    status: 500,
    retryable: true,
    cause: 'etcd refused to compact, to defragment or to clear its alarm.',
    remedy:
      'Read the log with `drover logs CLUSTER --component etcd`, then run `drover etcd defrag CLUSTER`.',
  },
} as const satisfies Record<string, ErrorEntry>
