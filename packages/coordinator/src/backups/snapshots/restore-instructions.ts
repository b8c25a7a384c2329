import { type ClusterSpec, type K3sConfig, type Snapshot, shellQuote } from '@drover/protocol'
import { k3sOptionsFor } from '@drover/protocol/spec'
import { CLUSTER_ARCHIVE_FILES as FILES } from '@drover/protocol/backups'

const SERVER = '/var/lib/rancher/k3s/server'
const DROP_INS = '/etc/rancher/k3s/config.yaml.d'
const TOKEN_FILE = '/etc/rancher/k3s/restore-token'
/** The version comes from a host's report, so it is validated before it goes into a file of shell commands. */
const K3S_VERSION = /^v[\w.+-]+$/

/** The options that decide how k3s reads the data, or what it installs into the cluster. */
const MUST_MATCH =
  /^(?:secrets-encryption.*|cluster-dns|cluster-domain|service-node-port-range|flannel-backend|disable(?:-network-policy|-helm-controller|-cloud-controller|-kube-proxy)?)$/

const settingsOf = (spec: ClusterSpec): K3sConfig => ({
  'cluster-cidr': spec.network.pods,
  'service-cidr': spec.network.services,
  ...Object.fromEntries(
    Object.entries(k3sOptionsFor(spec, 'server')).filter(([key]) => MUST_MATCH.test(key)),
  ),
})

const restoreCommands = ({ datastore }: Snapshot, spec: ClusterSpec | null): readonly string[] => {
  const config = {
    'token-file': TOKEN_FILE,
    ...(datastore === 'etcd' ? { 'cluster-init': true } : {}),
    ...(spec === null ? {} : settingsOf(spec)),
  }
  const lines = Object.entries(config).map(([key, value]) => shellQuote(`${key}: ${JSON.stringify(value)}`))
  return [
    `mkdir -p ${SERVER} ${DROP_INS}`,
    `mkdir -m 700 ${SERVER}/db`,
    `install -m 600 ${FILES.token} ${TOKEN_FILE}`,
    `install -m 600 ${FILES.token} ${SERVER}/token`,
    [String.raw`printf '%s\n'`, ...lines, `> ${DROP_INS}/90-restore.yaml`].join(' \\\n      '),
    ...(datastore === 'etcd'
      ? [
          `k3s server --cluster-reset --cluster-reset-restore-path="$PWD/${FILES.etcd}"`,
          // The reset drops the agent token from this file, and k3s refuses to start if the file is newer
          // than the datastore.
          `rm -f ${SERVER}/cred/passwd`,
        ]
      : [`install -m 600 ${FILES.sqlite} ${SERVER}/db/state.db`]),
  ]
}

type InstructionsInput = {
  readonly snapshot: Snapshot
  readonly spec: ClusterSpec | null
  readonly hasToken: boolean
}

const missingParts = ({ snapshot, spec, hasToken }: InstructionsInput): string =>
  (hasToken
    ? ''
    : `
The coordinator didn't have the server token of this snapshot. Copy /etc/rancher/k3s/drover-server-token
from a server of that time to the file "${FILES.token}". Its SHA-256 starts with ${snapshot.token}.
`) +
  (spec === null
    ? `
The coordinator didn't have the cluster's spec. Add its cluster-cidr, service-cidr and secrets-encryption
to the settings in step 1, if they weren't the defaults of k3s.
`
    : '')

/** Returns the RESTORE.txt of a cluster's backup. Its indented lines, in order, form a shell script. */
export const clusterRestoreInstructions = (subject: InstructionsInput): string => {
  const { name, cluster, at, datastore, version, objects, sha256 } = subject.snapshot
  return `Restore the k3s cluster ${cluster} without Drover

This is snapshot ${name}, taken ${new Date(at).toISOString()}, with ${String(objects)} objects.
It has all Secrets of the cluster, but not the contents of volumes.
The SHA-256 of ${FILES[datastore]} is ${sha256}.

You need a Linux machine with the binary of k3s ${K3S_VERSION.test(version) ? version : 'in the version of the cluster'}; an older one won't do.
Stop k3s and its pods on all old servers and agents with k3s-killall.sh; shut databases down first if you can.
A kubelet or pod that keeps running, such as DNS or ingress, would go on serving the state from before the restore.
If this machine was a server, move ${SERVER} away.
Run the commands as root, in the folder where you unpacked the backup.
${missingParts(subject)}
1. Put the data in place. The networks and secrets-encryption must be those of the old cluster.

    ${restoreCommands(subject.snapshot, subject.spec).join(' &&\n    ')}

2. Start k3s and wait for its API. Later, run "k3s server" as a service instead. The last command keeps
the token as it is, but saves that agents now use it too. Without that, k3s may refuse to start again.

    nohup k3s server > k3s.log 2>&1 < /dev/null &
    until k3s kubectl get nodes; do sleep 2; done
    K3S_TOKEN="$(cat ${FILES.token})" k3s token rotate --new-token "$(cat ${FILES.token})"

3. Remove each Node that no longer exists with "k3s kubectl delete node NAME". Then start k3s on the other machines.
They join with the token in the file "${FILES.token}".${subject.spec === null ? '' : ` The cluster's other settings are in ${FILES.spec}.`}
`
}
