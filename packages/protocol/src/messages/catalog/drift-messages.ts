/** Messages about repairing what was changed on a host outside Drover. */
export const DRIFT_MESSAGES = {
  'step.etcd.discard': 'stop k3s, which has lost its etcd data',
  'step.etcd.discard.irreversible': "k3s can't start again until its old etcd member is removed",
  'why.drift.files': 'changed or deleted on {host}: {files}',
  'why.restart.fault': 'k3s on {host} needs a restart ({reason})',
  'why.restart.fault.server':
    'k3s on {host} needs a restart ({reason}); the API is unavailable while it restarts',
  'why.drift.disabled': "k3s on {host} wouldn't start at boot; nothing restarts",
  'why.drift.password': 'the node password on {host} is missing; nothing restarts',
  'why.drift.data': '{host} has lost its etcd data, so it joins again as a new member',
  'wait.recheck': 'k3s has just started, and {reason} is still reported',
  'wait.recheck.ends': 'that clears, or k3s has run for a minute',
  'finding.server-stopped':
    'k3s is stopped on {host}: {have} of the {want} servers of cluster {cluster} are working, and it tolerates {tolerates|more server failure}',
  'finding.server-down':
    "etcd isn't working on {host}: {have} of the {want} servers of cluster {cluster} are working, and it tolerates {tolerates|more server failure}",
  'finding.data-lost':
    "the datastore of {cluster} is gone from {hosts}, and the cluster can't recover from its other servers",
  'finding.ran-newer':
    "{host} has run k3s {have}, which Drover didn't install, and {want} can't safely use its data",
  'finding.node-password':
    'the servers reject the node password of {host}, and Drover has no copy of the right one',
} as const

/** The remedy for each finding about drift. */
export const DRIFT_FIXES = {
  'finding.server-stopped': 'start it with drover apply {cluster}',
  'finding.server-down':
    'find the cause with drover doctor {cluster}; if {host} is permanently lost, run drover replace host {host}',
  'finding.data-lost':
    "if a disk isn't mounted, mount it; otherwise restore a snapshot with drover restore {cluster} --latest",
  'finding.ran-newer': 'set k3s.version to {have} or later in the spec, and apply it',
  'finding.node-password':
    'run kubectl -n kube-system delete secret {host}.node-password.k3s; the node then joins with its new password',
} as const
