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

  // Declaring a host off.
  'declare-off.answers': {
    status: 409,
    retryable: true,
    cause: "The host still answers, or Kubernetes hasn't noticed its loss yet. Its pods may be running.",
    remedy:
      'Switch the host off, wait a minute, and run `drover declare-off HOST` again. To move the pods off a running host, run `drover drain HOST`.',
  },
  'declare-off.unchecked': {
    status: 409,
    retryable: true,
    cause: 'No other host of the cluster reported whether it can reach the host.',
    remedy: 'Run `drover declare-off HOST` again.',
  },
  'declare-off.no-node': {
    status: 409,
    retryable: false,
    cause: 'The host has no Node, so no pod or volume waits for it.',
    remedy: 'See which cluster each host is in with `drover get hosts`.',
  },
  'declare-off.only-server': {
    status: 409,
    retryable: false,
    cause: "The host is its cluster's only server, so nothing can move its pods while it is off.",
    remedy:
      'Start the host again. If it is permanently lost, run `drover restore CLUSTER --latest --onto HOST` with another host.',
  },
  'declare-off.no-api': {
    status: 409,
    retryable: true,
    cause: 'No online server has a working Kubernetes API, for example because etcd has lost its quorum.',
    remedy: 'Bring back a majority of the servers; `drover status` says how. Then try again.',
  },
  'declare-off.foreign-taint': {
    status: 409,
    retryable: false,
    cause: "Someone else gave the Node the out-of-service taint, so Drover won't remove it.",
    remedy:
      'Once the host is back, run `kubectl taint node HOST node.kubernetes.io/out-of-service-`. To leave that to Drover, run it now, and then `drover declare-off HOST`.',
  },
  'declare-off.not-back': {
    status: 409,
    retryable: true,
    cause: "A host that was declared off hasn't fully returned, so its Node keeps the taint.",
    remedy: 'Drover tries again by itself. To remove the taint now, run `drover declare-off HOST --undo`.',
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
