import type { ErrorEntry } from './entry.ts'

/** Errors of reboots, of etcd's maintenance, and of a host's system. */
export const MAINTENANCE_ERRORS = {
  'reboot.in-cluster': {
    status: 409,
    retryable: false,
    cause: 'The host belongs to a cluster, so its reboot needs a plan.',
    remedy: 'Run `drover reboot HOST`, which drains the host and checks the quorum first.',
  },
  'reboot.no-return': {
    status: 409,
    retryable: false,
    cause: "The host wasn't rebooted, because its Drover agent wouldn't start at boot.",
    remedy: 'Run `sudo systemctl enable drover-agent` on the host, then try again.',
  },
  'reboot.failed': {
    status: 500,
    retryable: false,
    cause: "systemd refused the reboot, or the host didn't shut down.",
    remedy:
      'On the host, `systemd-inhibit --list` and `systemctl list-jobs` show what holds it up. End that, then try again.',
  },

  // etcd's compaction and defragmentation.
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

  // A host's folders and security modules.
  'k3s.folder': {
    status: 409,
    retryable: false,
    cause: "The folder that `data-dir` or the kubelet's `root-dir` names can't be used on this host.",
    remedy: 'Do what the message says, or name another folder, then run `drover apply -f SPEC`.',
  },
  'k3s.selinux': {
    status: 409,
    retryable: false,
    cause: "SELinux is enforcing, and the k3s binary can't get the label `container_runtime_exec_t`.",
    remedy:
      'Reinstall the packages container-selinux and k3s-selinux on the host, then run `drover retry RUN`.',
  },
} as const satisfies Record<string, ErrorEntry>
