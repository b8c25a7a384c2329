import { APPLY, RESTORE_LATEST, RESTORE_WITHOUT } from '../remedy.ts'
import { type Catalog, fix, IF_HOST_IS_LOST, orElse } from './definition.ts'

/** Messages about faults of running hosts. */
export const HOST_HEALTH_MESSAGES = {
  // Disks, logs and connections.
  'finding.repeated-error': {
    text: 'k3s keeps logging an error on {host}{others}: {error}',
    fix: 'read the log: drover logs {host}',
  },
  'finding.disk-fills': {
    text: "the disk with {path} on {host} has {free} MB left, and at the current rate reaches the kubelet's eviction threshold on {date}",
    fix: 'run sudo k3s crictl rmi --prune on {host}, which removes images that nothing uses; if that is not enough, make the disk larger',
    condition: { type: 'DiskAvailable' },
  },
  'finding.disk-fills-old': {
    text: "the disk with {path} on {host} has {free} MB left, and at the current rate reaches the kubelet's eviction threshold on {date}; {size} MB of it are {what}, which {command} deletes",
    fix: 'if you no longer need them, run this command on {host}; to remove unused images, run sudo k3s crictl rmi --prune',
    condition: { type: 'DiskAvailable' },
  },
  'old.releases': 'old releases of k3s',
  'old.etcd': 'data of etcd from before a reset',
  'old.certificates': 'old certificates',
  'finding.run-fills': {
    text: '/run on {host} has room for {free} MB and {files} files; once it is full, no container starts there',
    fix: 'see what uses the space with sudo du -xh /run on {host}; add --inodes to count files',
    condition: { type: 'DiskAvailable', reason: 'RunDirectoryFull' },
  },
  'finding.run-log': {
    text: '/run on {host} has {free} MB left; once it is full, no container starts there. A log of pod {namespace}/{pod} takes {size} MB of it: it grows with each exec probe that fails',
    fix: 'see which probe fails with kubectl describe pod {pod} -n {namespace}, and correct it; the log is deleted when the pod is replaced',
    condition: { type: 'DiskAvailable', reason: 'RunDirectoryFull' },
  },
  'finding.flapping': {
    text: "{host} has disconnected {count} times within an hour ({times}); Drover doesn't replace it while that goes on",
    fix: 'look at its power, memory and network; drover logs {host} says why its Drover agent lost the connection, drover check host {host} tests the rest',
  },

  // Missing servers.
  'finding.fewer-servers': {
    text: 'only {have} of the {want} servers of cluster {cluster} are working; it tolerates {tolerates|more server failure}',
    ...fix`add a server with ${APPLY}`,
    condition: { type: 'EtcdQuorum', reason: 'ServersMissing' },
  },
  'finding.stray-member': {
    text: "etcd of {cluster} has the member {node}, which isn't one of its servers, as after a restore of the coordinator's database; it counts towards the quorum",
    fix: 'run sudo k3s-uninstall.sh on {node} if that machine still exists, then kubectl delete node {node}',
    condition: { type: 'EtcdQuorum', reason: 'StrayMember' },
  },
  'finding.no-quorum': {
    text: 'cluster {cluster} has lost its quorum and accepts no writes: {left} of {servers} servers are left, and it takes {quorum}; missing: {hosts}',
    fix: 'bring them back, and the cluster recovers automatically. Drover resets nothing',
    ...orElse`; if they're permanently lost, run ${RESTORE_WITHOUT}`,
    condition: { type: 'EtcdQuorum' },
  },
  'finding.voters-unknown': {
    text: "cluster {cluster} accepts no writes, and no server knows etcd's members, so Drover can't tell which of these it needs: {hosts}",
    fix: 'bring them back. Drover resets nothing',
    condition: { type: 'EtcdQuorum' },
  },

  // Repairing what was changed outside Drover.
  'step.etcd.discard': 'stop k3s, which has lost its etcd data',
  'step.etcd.discard.irreversible': "k3s can't start again until its old etcd member is removed",
  'why.drift.files': 'changed or deleted on {host}: {files}',
  'why.restart.fault': 'k3s on {host} needs a restart ({reason})',
  'why.restart.fault.server':
    'k3s on {host} needs a restart ({reason}); the API is unavailable while it restarts',
  'why.drift.disabled': "k3s on {host} wouldn't start at boot; nothing restarts",
  'why.drift.password': 'the node password on {host} is missing; nothing restarts',
  'why.drift.data': '{host} has lost its etcd data, so it joins again as a new member',
  'wait.recheck': "k3s has just started, and its health checks don't pass yet",
  'wait.recheck.ends': 'they pass, or k3s has run for a minute',
  'finding.server-stopped': {
    text: 'k3s is stopped on {host}: {have} of the {want} servers of cluster {cluster} are working, and it tolerates {tolerates|more server failure}',
    ...fix`start it with ${APPLY}`,
    condition: { type: 'EtcdQuorum', reason: 'ServersMissing', hasCommand: true },
  },
  'finding.server-down': {
    text: "etcd isn't working on {host}: {have} of the {want} servers of cluster {cluster} are working, and it tolerates {tolerates|more server failure}",
    fix: 'find the cause with drover doctor {cluster}',
    ...IF_HOST_IS_LOST,
    condition: { type: 'EtcdQuorum', reason: 'ServersMissing' },
  },
  'finding.data-lost': {
    text: "the datastore of {cluster} is gone from {hosts}, and the cluster can't recover from its other servers",
    ...fix`if a disk isn't mounted, mount it; otherwise restore a snapshot with ${RESTORE_LATEST}`,
    condition: { type: 'MatchesSpec', reason: 'DatastoreLost' },
  },
  'finding.reserve-exceeds-memory': {
    text: "{host} now has only {memory} MB of memory, so its kubelet refuses Drover's reserve of {reserved} MB",
    ...fix`to choose a smaller reserve, run ${APPLY}`,
    condition: { type: 'MatchesSpec', reason: 'ReserveExceedsMemory', hasCommand: true },
  },
  'finding.ran-newer': {
    text: "{host} has run k3s {have}, which Drover didn't install, and {want} can't safely use its data",
    fix: 'set k3s.version to {have} or later in the spec, and apply it',
    condition: { type: 'MatchesSpec', reason: 'BinaryReplaced' },
  },
  'finding.node-password': {
    text: 'the servers reject the node password of {host}, and Drover has no copy of the right one',
    fix: 'run kubectl -n kube-system delete secret {host}.node-password.k3s; the node then joins with its new password',
    condition: { type: 'MatchesSpec', reason: 'NodePasswordRejected' },
  },
} satisfies Catalog
