import { APPLY, RESTORE_LATEST } from '../messages/remedy.ts'
import type { Causes } from './cause.ts'

const READ_THE_LOG = 'read its log with `drover logs {host} --unit {unit}`'

/** Why k3s is not up on a host, as its Drover agent diagnoses it. */
export const K3S_CAUSES = {
  K3sStarting: { message: 'k3s is starting on {host}' },
  WaitingForPeers: { message: 'k3s on {host} is waiting for the other servers, because etcd needs a quorum' },
  StartStalled: {
    message: 'k3s on {host} has been starting for more than 5 minutes',
    advice: READ_THE_LOG,
  },
  CrashLoop: { message: 'k3s on {host} keeps exiting: {subject}', advice: READ_THE_LOG },

  // The unit and the process.
  K3sStopped: { message: 'k3s is stopped on {host}', remedy: APPLY },
  K3sMasked: {
    message: "k3s can't start on {host}: its systemd unit is masked",
    advice: 'run `sudo systemctl unmask {unit}` on {host}',
    remedy: APPLY,
  },
  K3sUninstalled: { message: 'k3s has been uninstalled from {host}', remedy: APPLY },
  K3sFrozen: {
    message: 'k3s is frozen on {host}: its process was stopped by a signal, or its cgroup is frozen',
    remedy: APPLY,
  },
  StartLimitHit: {
    message: 'systemd no longer restarts k3s on {host}, because it started too often',
    remedy: APPLY,
  },
  UnitCommandFailing: {
    message: "k3s can't start on {host}: a command of its systemd unit fails or can't be run",
    advice:
      'correct or remove the drop-in that `systemctl cat {unit}` shows on {host}, and run `sudo systemctl daemon-reload`',
    remedy: APPLY,
  },
  OutOfMemory: {
    message: 'k3s on {host} was killed because it ran out of memory',
    advice: 'free or add memory on {host}, and remove any MemoryMax that `systemctl cat {unit}` shows there',
    remedy: APPLY,
  },
  BinaryMissing: {
    message: "k3s can't start on {host}: its binary {subject} is missing",
    remedy: APPLY,
  },
  BinaryDamaged: {
    message: "k3s can't start on {host}: its binary {subject} is damaged",
    remedy: APPLY,
  },
  BinaryNotExecutable: {
    message: "k3s can't start on {host}: its binary {subject} isn't executable",
    advice: "run `sudo chmod 755 {subject}` on {host} and check that its file system isn't mounted noexec",
    remedy: APPLY,
  },

  // Settings.
  InvalidConfig: {
    message: "k3s can't start on {host}: {subject} isn't valid YAML",
    advice: 'correct or remove that file',
    remedy: APPLY,
  },
  DropInDamaged: {
    message: "k3s can't start on {host}: Drover's file {subject} isn't valid YAML",
    remedy: APPLY,
  },
  InvalidOption: {
    message: "k3s can't start on {host}: it rejects {subject}",
    advice: 'correct or remove the option, in the spec or in your own config files on {host}',
  },
  SettingsMismatch: {
    message: "k3s on {host} can't join: {subject} must be the same on all servers",
    advice: 'remove the differing values from the files under /etc/rancher/k3s on {host}',
    remedy: APPLY,
  },
  ContainerdFailing: {
    message: "k3s can't start containerd on {host}",
    advice:
      'correct or remove your templates and drop-ins in /var/lib/rancher/k3s/agent/etc/containerd on {host} (`drover logs {host} --component containerd` shows the error)',
    remedy: APPLY,
  },

  // The host.
  PortInUse: {
    message: "k3s can't start on {host}: another program is listening on {subject}",
    advice: 'stop that program (`sudo ss -ltnp` on {host} shows it)',
    remedy: APPLY,
  },
  DataNotExecutable: {
    message: "k3s can't start on {host}: it may not run its programs, as on a file system mounted noexec",
    advice: 'mount the file system of /var/lib/rancher/k3s on {host} without noexec',
    remedy: APPLY,
  },
  InotifyExhausted: {
    message: "k3s can't run on {host}: the kernel's inotify limits are used up",
    advice: 'raise the sysctls fs.inotify.max_user_instances and fs.inotify.max_user_watches on {host}',
    remedy: APPLY,
  },
  NoDefaultRoute: {
    message: "k3s can't start on {host}: the host has no default route",
    advice: 'restore the default route of {host}',
    remedy: APPLY,
  },
  InterfaceMissing: {
    message: "k3s can't start on {host}: the network interface {subject} is missing or has no address",
    advice: 'bring that interface up on {host}, or correct flannel-iface under /etc/rancher/k3s there',
    remedy: APPLY,
  },
  NodeAddressMissing: {
    message: "k3s can't start on {host}: the host no longer has its node IP",
    advice:
      'with network.followAddresses, Drover moves it in about two minutes, or says here what holds that. Otherwise give {host} its previous address or keep the new one',
    remedy: APPLY,
  },
  CgroupsUnusable: {
    message: "k3s can't start on {host}: it needs cgroup v2 with the cpu, cpuset and memory controllers",
    advice:
      'add `systemd.unified_cgroup_hierarchy=1 cgroup_enable=memory` to the kernel command line of {host} and reboot it',
  },
  KernelDefaultsChanged: {
    message: "the kubelet can't start on {host}: protect-kernel-defaults needs another value of {subject}",
    remedy: APPLY,
  },

  // Tokens and certificates.
  TokenMissing: { message: "k3s can't start on {host}: its token is missing", remedy: APPLY },
  TokenRejected: {
    message: "k3s can't start on {host}: its token isn't the cluster's token",
    remedy: APPLY,
  },
  CAMismatch: {
    message: "k3s on {host} can't join: the server has another CA than its token or certificates expect",
    advice: 'check that the address which {host} joins through leads to a server of {cluster}',
    remedy: APPLY,
  },
  NodePasswordRejected: {
    message: "k3s on {host} can't join: the server rejects its node password",
    remedy: APPLY,
  },
  CertificateExpired: { message: 'a certificate of k3s on {host} has expired', remedy: APPLY },
  CertificateNotYetValid: {
    message: "k3s can't start on {host}: a certificate isn't valid yet, so a clock is or was wrong",
    advice: 'correct the clocks of {host} and the servers',
    remedy: APPLY,
  },
  FilesNewerThanDatastore: {
    message: "k3s can't start on {host}: the datastore has an older version of {subject}",
    advice: 'move those files away on {host}, so that k3s restores them from the datastore',
    remedy: APPLY,
  },

  // The datastore and the other hosts.
  DatastoreDamaged: {
    message: "k3s can't start on {host}: its datastore is damaged",
    remedy: RESTORE_LATEST,
  },
  DatastoreLocked: {
    message: "k3s can't start on {host}: another program has locked its SQLite datastore",
    advice: 'stop that program (`sudo fuser -v /var/lib/rancher/k3s/server/db/state.db` on {host} shows it)',
    remedy: APPLY,
  },
  DatastoreUnreachable: {
    message: "k3s can't start on {host}: the database that datastore-endpoint names doesn't answer",
    advice:
      'remove that option from your own config files on {host}, and run `sudo systemctl restart {unit}` there',
  },
  EtcdDataDamaged: {
    message: "k3s can't start on {host}: the data of its etcd member is damaged",
    advice:
      'check that the other servers are healthy, stop k3s on {host} and move /var/lib/rancher/k3s/server/db away',
    remedy: APPLY,
  },
  MemberRemoved: {
    message: 'the etcd member of {host} has been removed from the cluster',
    remedy: APPLY,
  },
  DuplicateNodeName: {
    message: "k3s on {host} can't join: another etcd member has the same Node name",
    advice: 'if that member is no longer running, remove it with `kubectl delete node {node}`',
    remedy: APPLY,
  },
  EtcdJoinFailed: {
    message: "k3s on {host} can't join: etcd doesn't accept it as a member",
    advice: 'check that all servers are running and can reach each other on TCP 2379 and 2380',
  },
  ServerUnreachable: {
    message: "k3s on {host} can't join: the server that it joins through isn't responding",
    advice: 'check that k3s is running on the servers, and that {host} can reach their TCP port 6443',
  },
} as const satisfies Causes
