import type { ErrorEntry } from './entry.ts'

/** Errors from the steps that install, join, reconfigure and remove k3s, and that update the OS. */
export const STEP_ERRORS = {
  'step.indeterminate': {
    status: 500,
    retryable: false,
    cause: "After a crash, Drover can't tell whether the step was done.",
    remedy: 'Check the host; `drover retry RUN` asks it again.',
  },
  'step.timeout': {
    status: 504,
    retryable: true,
    cause: 'The step timed out.',
    remedy: 'The message says what it was waiting for; `drover logs HOST` shows more.',
  },
  'step.journal': {
    status: 500,
    retryable: false,
    cause: "The journal on the host can't be read or written.",
    remedy: 'Free some space under /var/lib/drover, then run `drover retry RUN`.',
  },
  'step.space': {
    status: 507,
    retryable: true,
    cause: "The host doesn't have enough disk space.",
    remedy: 'Free as much as the message says.',
  },
  'step.tool': {
    status: 500,
    retryable: true,
    cause: 'A program on the host failed.',
    remedy: 'The evidence has its output.',
  },
  'step.secret': {
    status: 500,
    retryable: true,
    cause: "An encrypted secret is missing, or this host can't open it.",
    remedy: '`drover retry RUN` encrypts it again; after a reinstall, run a new join command.',
  },
  'binary.origin': {
    status: 502,
    retryable: true,
    cause: "The file isn't at its origin, or the origin can't be reached.",
    remedy: 'Check the origin. `drover artifacts import FILE` supplies the file for `origin: cache`.',
  },
  'binary.hash': {
    status: 422,
    retryable: false,
    cause: "The file doesn't have the expected SHA-256.",
    remedy: 'Correct the hash in the spec, or replace the file at its origin.',
  },
  'binary.unrunnable': {
    status: 422,
    retryable: false,
    cause: "The file isn't the right k3s version for this machine.",
    remedy: 'Check the version and architecture of the file you imported.',
  },
  'sysctl.refused': {
    status: 409,
    retryable: false,
    cause: 'The kernel rejects the value: the host is a container, or its kernel lacks the setting.',
    remedy: 'Set it on the machine that runs the container, or remove protect-kernel-defaults from the spec.',
  },
  'k3s.foreign': {
    status: 409,
    retryable: false,
    cause: "The host has a k3s that Drover didn't install.",
    remedy:
      'Adopt its cluster with `drover adopt NAME --from HOSTS`, or uninstall it with its own script first.',
  },
  'k3s.adopt': {
    status: 409,
    retryable: false,
    cause: "The k3s on the host can't be adopted as it is.",
    remedy: 'Fix what the message names, then run `drover adopt NAME --from HOSTS` again.',
  },
  'k3s.port': {
    status: 409,
    retryable: false,
    cause: 'A port that k3s needs is already in use.',
    remedy: 'Stop what is using it.',
  },
  'k3s.seed': {
    status: 409,
    retryable: false,
    cause: 'Only the first server may create a cluster.',
    remedy: "Nothing to do on the host: this order shouldn't exist. Plan again.",
  },
  'k3s.data-gone': {
    status: 409,
    retryable: false,
    cause:
      'The host has run this cluster, but its datastore is gone and its settings name no other server: k3s would create an empty cluster instead.',
    remedy:
      'Restore server/db under /var/lib/rancher/k3s, or restore a snapshot with `drover restore CLUSTER --latest`; to start over, delete the cluster first.',
  },
  'k3s.tls-gone': {
    status: 409,
    retryable: true,
    cause:
      'The certificate authorities of the cluster are missing on its first server: k3s might make new ones, which no other host trusts.',
    remedy:
      'Restore /var/lib/rancher/k3s/server/tls from a copy, such as a `tls-` folder beside it, or restore a snapshot with `drover restore CLUSTER --latest`. A k3s of spring 2026 or newer takes them from etcd: there `systemctl start k3s` is enough.',
  },
  'k3s.vote-needed': {
    status: 409,
    retryable: true,
    cause: "The server wasn't restarted, since etcd has no quorum without it now.",
    remedy: 'Bring back the servers that the message names. If the run has stopped, run `drover retry RUN`.',
  },
  'k3s.etcd-full': {
    status: 409,
    retryable: true,
    cause:
      'etcd is full: it accepts no new data, so a k3s that is restarted now exits again as soon as it writes.',
    remedy: 'Make room with `drover etcd defrag CLUSTER`, then run `drover retry RUN`.',
  },
  'k3s.start': {
    status: 500,
    retryable: true,
    cause: 'k3s failed to start.',
    remedy: 'The evidence has its last fatal line; `drover logs HOST` shows more.',
  },
  'k3s.rolled-back': {
    status: 500,
    retryable: false,
    cause: "k3s didn't come up after a change, so the host returned to its last working settings and binary.",
    remedy: 'Correct the spec and apply it. To try the same change again, run `drover retry RUN`.',
  },
  'k3s.no-rollback': {
    status: 500,
    retryable: false,
    cause: "k3s didn't come up after a change, and a rollback wasn't safe or didn't help.",
    remedy: 'Fix the cause that the message names, then run `drover retry RUN`.',
  },
  'k3s.token': {
    status: 500,
    retryable: false,
    cause:
      "k3s rejects the token or the cluster CA, or the coordinator's token isn't the one that the host uses.",
    remedy:
      'If the host is pointing at another cluster, check apiEndpoint. If the coordinator was restored from a backup, it reads the tokens from a running server: apply the spec again.',
  },
  'k3s.ca': {
    status: 409,
    retryable: true,
    cause: "k3s didn't take a new certificate authority, or the current one was signed outside the cluster.",
    remedy:
      'If the message names a root whose key is not on the host, have the new CA signed there and run `k3s certificate rotate-ca` yourself; otherwise run `drover retry RUN`.',
  },
  'k3s.keys': {
    status: 500,
    retryable: true,
    cause: "k3s didn't replace its encryption keys.",
    remedy:
      'The evidence has its last answer; `k3s secrets-encrypt status` on a server says what it is waiting for. Then run `drover retry RUN`.',
  },
  'k3s.newer-files': {
    status: 409,
    retryable: true,
    cause: 'The server has files that are newer than the copies of them in the datastore.',
    remedy:
      "Drover removes tokens and keys, and k3s takes the datastore's. If the message names certificates, a user has replaced them by hand: see `k3s certificate rotate-ca`.",
  },
  'k3s.bootstrap-cut': {
    status: 500,
    retryable: true,
    cause: 'The first start was interrupted and left no bootstrap data.',
    remedy:
      'On the first server, Drover moves the empty data to a rollback copy and starts again where that is safe; on any other server it moves nothing: `drover logs HOST` shows more.',
  },
  'k3s.node-name': {
    status: 409,
    retryable: false,
    cause: 'The joining server has the same Node name as an existing etcd member.',
    remedy:
      'Find that member with `drover get members CLUSTER`. If its host no longer runs k3s, delete its Node with `kubectl delete node NAME`, which removes the member too; then run `drover retry RUN`.',
  },
  'k3s.mismatch': {
    status: 409,
    retryable: false,
    cause: 'The joining server differs in a setting that must be the same on all servers.',
    remedy:
      'Give all servers the same value for what the message names; look for other files in /etc/rancher/k3s/config.yaml.d on that host.',
  },
  'k3s.unreached': {
    status: 502,
    retryable: true,
    cause: "The server that k3s joins through isn't responding.",
    remedy:
      'Check that k3s is running there and that this host can reach its TCP port 6443, then run `drover retry RUN`.',
  },
  'k3s.join': {
    status: 500,
    retryable: true,
    cause: "etcd didn't accept the server as a member.",
    remedy:
      "The evidence has etcd's error. Check that all servers are running and can reach each other on TCP 2379 and 2380, then run `drover retry RUN`.",
  },
  'k3s.reset': {
    status: 500,
    retryable: true,
    cause: "k3s couldn't create a one-member cluster from the snapshot.",
    remedy:
      'The message has its last output; the old data has been restored. If the snapshot is at fault, restore another one.',
  },
  'k3s.removed': {
    status: 409,
    retryable: true,
    cause: "The server's etcd member was removed while k3s was down or cut off.",
    remedy:
      'Its data is kept until a quorum of the other servers confirms the removal. Check that they are running and that it can reach their TCP port 2380, then run `drover apply CLUSTER`.',
  },
  'k3s.to-etcd': {
    status: 500,
    retryable: true,
    cause: "A server on SQLite didn't come up on etcd, or not all of its data was moved.",
    remedy:
      "The message has k3s's error, and says so if the server isn't back on SQLite. Fix what it names, then run `drover retry RUN`.",
  },
  'k3s.file': {
    status: 409,
    retryable: false,
    cause: "A file that k3s needs is missing on the host, or a file of the spec can't be written there.",
    remedy:
      "The host's settings are unchanged. Add a missing file under `files` in the spec and run `drover apply -f SPEC`, or fix the path on the host and run `drover retry RUN`.",
  },
  'k3s.uncopied': {
    status: 409,
    retryable: false,
    cause:
      'With these settings, k3s would move its SQLite data to etcd at its next start, without a rollback copy.',
    remedy:
      "Nothing to do on the host: this order shouldn't exist. Plan again, and `k3s.to-etcd` moves the data.",
  },
  'k3s.traefik-crds': {
    status: 409,
    retryable: true,
    cause:
      "Disabling k3s's Traefik would delete its CRDs with your IngressRoutes, and Drover needs the Kubernetes API to prevent that.",
    remedy:
      "The settings weren't changed. Get k3s running with its Traefik first; `drover status` says how. Then run `drover retry RUN`.",
  },
  'k3s.objects': {
    status: 500,
    retryable: true,
    cause: 'After the move, etcd has fewer objects than SQLite had.',
    remedy:
      'The server is back on SQLite. The message says what was missing; see `drover logs HOST`, then run `drover retry RUN`.',
  },
  'etcd.promote': {
    status: 409,
    retryable: true,
    cause: "The etcd member of a joining server didn't become a voter.",
    remedy:
      'The message says what it was waiting for; `drover logs HOST` for the joining server shows more. Check that the servers can reach each other on TCP 2379 and 2380, then run `drover retry RUN`.',
  },
  'etcd.log-changed': {
    status: 409,
    retryable: false,
    cause:
      "etcd has run again since its cluster's move was planned, so another server may have newer writes.",
    remedy: 'No data was changed. Plan the move again with `drover apply CLUSTER`.',
  },
  'etcd.remove': {
    status: 409,
    retryable: true,
    cause: "The etcd member of a server wasn't removed.",
    remedy: 'The message says why; `drover get members CLUSTER` shows who can vote.',
  },
  'node.drain': {
    status: 409,
    retryable: false,
    cause: "Some pods on a host that is being drained can't be evicted; the host accepts pods again.",
    remedy:
      'The message names them, and what holds each. Remove that cause, then run `drover retry RUN`. To delete these pods anyway, add `--force-drain` with the name of their host.',
  },
  'node.last-replica': {
    status: 409,
    retryable: false,
    cause: "The host has the last healthy replica of a Longhorn volume, so it isn't drained.",
    remedy:
      "Watch Longhorn rebuild it with `kubectl get replicas.longhorn.io -A`, then run `drover retry RUN`. If no new replica appears, give another host enough free disk space, or delete the volume if you don't need it.",
  },
  'node.delete': {
    status: 409,
    retryable: true,
    cause: 'The Node of a host that has left still exists, or has come back.',
    remedy:
      'If the message names finalizers, start the controllers that they belong to. If such a controller is permanently lost, remove its line with `kubectl edit node NAME`; that of managed-etcd-controller only once `drover get members CLUSTER` no longer lists the server. Otherwise check that k3s no longer runs on that host. Then run `drover retry RUN`.',
  },
  'k3s.mounts': {
    status: 409,
    retryable: false,
    cause:
      "A folder of k3s is a link to a system folder or a home directory, so Drover can't delete in it; or the volume of a pod can't be unmounted.",
    remedy:
      'Move k3s to a folder of its own and change the link that the message names, or unmount the volume. Then run `drover retry RUN`.',
  },
  'k3s.leftovers': {
    status: 500,
    retryable: true,
    cause: 'The uninstall left something behind.',
    remedy: 'The message says what; `drover retry RUN` tries again.',
  },
  'packages.failed': {
    status: 409,
    retryable: false,
    cause: "The host's package manager couldn't install what the spec or an add-on needs.",
    remedy:
      'Let the host reach its package sources, or install the packages yourself, then run `drover retry RUN`.',
  },
  'vip.tools': {
    status: 409,
    retryable: false,
    cause: 'The programs that run the virtual IP are not installed on this host.',
    remedy: 'Install the packages that the message names, then run `drover retry RUN`.',
  },
  'vip.taken': {
    status: 409,
    retryable: false,
    cause: "A service on this host has the name that Drover needs, but Drover didn't create it.",
    remedy: 'Rename or remove the unit file that the message names, then run `drover retry RUN`.',
  },
  'route.taken': {
    status: 409,
    retryable: false,
    cause:
      'Something else on this host already uses the addresses or the unit that Drover needs for its default route.',
    remedy: 'Give the host a default route of its own, then plan again; the message says what is in the way.',
  },

  // OS updates. None of these errors is retried automatically, so a failure on one host stops the run before
  // it updates more hosts.
  'packages.locked': {
    status: 409,
    retryable: false,
    cause: "Another process held the package manager's lock for as long as Drover waited.",
    remedy: 'Let the process that the message names finish, then run `drover retry RUN`.',
  },
  'packages.sources': {
    status: 409,
    retryable: false,
    cause: "The host couldn't read one of its package sources, or has none for security updates.",
    remedy: "Correct the host's package sources, then run `drover retry RUN`.",
  },
  'packages.upgrade': {
    status: 409,
    retryable: false,
    cause: "The host's package manager couldn't install an update.",
    remedy:
      "Read `journalctl -u 'drover-packages*'` on the host, and correct the cause. Then run `drover retry RUN`.",
  },
  'packages.running': {
    status: 409,
    retryable: false,
    cause: "The package manager hasn't finished in time. Drover never interrupts it, so it is still running.",
    remedy:
      "See what it is doing with `systemctl status 'drover-packages*'` on the host. Once it has ended, run `drover retry RUN`.",
  },
  'packages.unsupported': {
    status: 409,
    retryable: false,
    cause: 'The host is image-based, or has neither apt nor dnf.',
    remedy: "Update it with its own system's tools, and end the run with `drover cancel RUN`.",
  },
} as const satisfies Record<string, ErrorEntry>
