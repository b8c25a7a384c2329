import { createRemedy } from '../remedy.ts'
import { type Catalog, fix } from './definition.ts'

const ADOPTED_CONFIG_PATH = '/etc/rancher/k3s/config.yaml.d/60-adopted.yaml'
/** The files go before the table, or the Drover agent would restore it from them. */
const REMOVE_FIREWALL =
  'systemctl disable --now drover-firewall; rm -r /etc/drover/firewall /etc/systemd/system/drover-firewall.service; nft delete table inet drover'
const ADD_TARGET =
  'after the adoption, set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY to the keys that k3s uses on {host} (its settings are kept in /etc/rancher/k3s/before-drover), and run: drover backup target add {cluster} {target} --cluster {cluster}'

/** Messages about adopting a running k3s, and releasing it. */
export const ADOPTION_MESSAGES = {
  'why.adopt': "{host} runs a k3s that Drover hasn't installed; nothing restarts",
  'finding.adopt.none': {
    text: "{host} doesn't report a running k3s that Drover could adopt",
    fix: 'make sure that systemctl status k3s, or k3s-agent, shows it as active on {host}, and that the Drover agent there is up to date; then run drover adopt NAME --from HOSTS again. Drover only adopts k3s that runs under one of these names: if its unit has another one, such as k3s-node, rename that first',
  },
  'finding.adopt.role': {
    text: 'k3s runs on {host} as {role}, and the spec gives it another role',
    fix: 'move {host} to the other role in the spec',
  },
  'finding.adopt.node': {
    text: 'the Node of {host} is called {node}, and the spec gives it another name',
    fix: 'set nodes.{host}.nodeName to {node} in the spec',
  },
  'finding.adopt.datastore': {
    text: '{host} keeps the objects of its cluster in an external datastore, which Drover can neither back up nor restore; it manages SQLite and embedded etcd',
    fix: "k3s can't convert an external datastore: create a new cluster with drover up HOST, and move the workloads to it",
  },
  'finding.adopt.version': {
    text: '{host} runs k3s {have}, and the spec wants {want}',
    fix: 'bring all hosts to one version first, or set k3s.version to {have}',
  },
  'finding.adopt.unfit': {
    text: "k3s on {host} runs with settings that Drover can't manage: {options}",
    fix: 'restore the k3s defaults for them on {host} and restart k3s there, then run drover adopt NAME --from HOSTS again',
  },
  'finding.adopt.changes': {
    text: 'the spec would change settings that k3s on {host} runs with: {options}',
    fix: 'adopt the cluster as it runs: restore the generated spec. Change the spec afterwards, and apply it',
  },
  'finding.adopt.manager': {
    text: 'something else manages the k3s on {host} too: {what}',
    fix: 'remove the cluster, or the plan, there first: two managers would undo the work of each other',
  },
  'finding.adopt.kept': {
    text: "{host} keeps settings that aren't in the spec: {options}",
    fix: "they stay in /etc/rancher/k3s/config.yaml.d/60-adopted.yaml on {host}, and new hosts don't get them; add those to the spec that it can hold",
  },
  'finding.adopt.unread-edits': {
    text: 'these settings were edited since {unit} started on {host}, and the adoption would drop the edits: {options}',
    fix: 'undo the edits, or put them into effect with systemctl restart {unit} on {host}. Then delete the generated spec, and adopt again',
  },
  'finding.adopt.pending': {
    text: "settings in the config files of {host} aren't in effect, and Drover won't adopt them: {options}",
    fix: 'where you want them, restart k3s on {host} first and run drover adopt NAME --from HOSTS again, or add them to the spec afterwards; the files are kept in /etc/rancher/k3s/before-drover',
  },
  'finding.adopt.other-ca': {
    text: '{host} belongs to another cluster than {other}',
    fix: 'adopt one cluster at a time',
  },
  'finding.adopt.unlike': {
    text: 'the servers run with different settings where all must have the same, so no other server could join: {options}',
    fix: 'give all servers the same values, restart k3s on them one at a time, then run drover adopt NAME --from HOSTS again',
  },
  'finding.adopt.exposed': {
    text: 'every user of {host} could read a token of cluster {cluster}, in {files}',
    fix: 'once the cluster is adopted, replace both tokens, because the agent token may be the same: drover rotate server-token {cluster}, then drover rotate agent-token {cluster}',
  },
  'finding.token-exposed': {
    text: 'before {cluster} was adopted, every user of one of its hosts could read a token, which may be its {token}',
    ...fix`run ${createRemedy('rotate', '{token}', '{cluster}')}; pods keep running`,
  },
  'finding.token-shared': {
    text: 'the agents of {cluster} have its server token, so each of them could join as a server and read all Secrets',
    ...fix`run ${createRemedy('rotate', 'server-token', '{cluster}')}; pods keep running`,
  },
  'finding.adopt.left-out': {
    text: "these Nodes belong to the cluster, but their hosts aren't in the spec: {nodes}",
    fix: 'add them with drover join-command, and include them in drover adopt NAME --from HOSTS; for machines that are gone, delete the Node: kubectl delete node NAME',
  },

  // The settings of the adopted k3s.
  'finding.adopt.differs': {
    text: 'at the next start of k3s on {host}, {option} changes from {from} to {to}',
    fix: `approve if that is fine; to undo it later, set {option} in ${ADOPTED_CONFIG_PATH} on {host}`,
  },
  'finding.adopt.s3': {
    text: "Drover's backups replace the S3 uploads of k3s on {host} at its next start, and k3s's flags name no bucket for them",
    fix: 'take the settings from the Secret that etcd-s3-config-secret names, and after the adoption run drover backup target add NAME s3://BUCKET/PREFIX --endpoint URL --credentials-file FILE. What is in S3 stays',
  },
  'finding.adopt.s3-target': {
    text: "Drover's backups of {cluster} replace the S3 uploads of k3s on {host} at its next start; to keep using the bucket, add it as a backup target: {target}",
    fix: ADD_TARGET,
  },
  'finding.adopt.s3-continues': {
    text: "k3s on {host} goes on uploading its own snapshots to S3; for Drover's backups of {cluster} to go there too, add a backup target: {target}",
    fix: ADD_TARGET,
  },
  'finding.adopt.snapshots': {
    text: "Drover's snapshots replace those of k3s on {host}: schedule {schedule}, keep {keep}",
    fix: 'nothing to do; to change them, set snapshots in the spec',
  },
  'finding.adopt.snapshots-differ': {
    text: "Drover's snapshots replace those of k3s on {host}, and don't follow these settings: {options}",
    fix: 'check snapshots in the spec before you approve; the snapshots that k3s has taken stay where they are',
  },
  'finding.adopt.unwritable': {
    text: "k3s on {host} runs with values that Drover can't write to a config file: {options}",
    fix: 'remove these settings on {host} or give them other values, restart k3s there, then run drover adopt NAME --from HOSTS again',
  },
  'finding.adopt.dual-stack': {
    text: 'the cluster is dual-stack, but the Node of {host} shows only the address {ip}',
    fix: 'set node-ip to both addresses on {host}, restart k3s there, then run drover adopt NAME --from HOSTS again',
  },
  'finding.adopt.service-losses': {
    text: "Drover's unit {unit} on {host} doesn't have these settings of the current one: {settings}",
    fix: 'to keep them, first move them to a drop-in, which Drover leaves alone: run systemctl edit {unit} on {host}',
  },
  'finding.service-override': {
    text: 'on {host}, {file} sets {name} for k3s, which overrides the spec',
    fix: 'on {host}, move the settings that you need to a file in /etc/rancher/k3s/config.yaml.d, remove {name} from {file}, and run systemctl daemon-reload',
  },
  'finding.settings-damaged': {
    text: "k3s on {host} won't start: an earlier version of Drover wrote wrong values for {options} when it adopted the host",
    fix: `before k3s restarts, correct them in ${ADOPTED_CONFIG_PATH} on {host}, from the originals in before-drover; a dual-stack host needs both addresses in node-ip`,
  },
  'finding.adopt.both-snapshots': {
    text: 'k3s on {host} goes on taking its own snapshots, and Drover takes its backups beside them',
    fix: "nothing to do; to end k3s's own, remove the etcd-snapshot and etcd-s3 options from the spec later",
  },
  'finding.adopt.file-missing': {
    text: "k3s on {hosts} reads {path}, which isn't in the spec, so new hosts won't get it",
    fix: 'after the adoption, add it to the spec under files, or under registries if it is registries.yaml, and apply the spec. Write each password or key as a reference to a named secret, which you store with drover secret set NAME',
  },
  'finding.adopt.secrets': {
    text: 'the hosts send the values of these secrets to the coordinator, encrypted: {names}',
    fix: 'nothing to do; the spec refers to them by name',
  },
  'adopt.secret-differs':
    '{host} has another value for secret {name} than the stored one, and keeps it until the secret is set anew; new hosts get the stored one',
  'finding.kept-settings': {
    text: "k3s on {hosts} has settings from its adoption that aren't in the spec: {options}; as a spec: {lines}",
    fix: 'add these fields to the spec and run drover apply -f SPEC, so that new hosts get them too',
  },
  'finding.kept-not-shared': {
    text: "{added} will run without these settings of {hosts}, which aren't in the spec: {options}",
    fix: `add them to the spec, or put those that a spec can't hold into ${ADOPTED_CONFIG_PATH} on {added} before you approve`,
  },
  'step.k3s.merge-settings': "move {options} from 60-adopted.yaml to Drover's k3s settings",
  'why.merge-settings': 'the spec now has what {host} kept outside it; this step restarts nothing',
  'finding.firewall-stays': {
    text: "Drover's firewall stays in force on {hosts}, also after a reboot, and admits no new nodes",
    fix: `to change it later, adopt the cluster again with a firewall in its spec. To remove it, which opens every port, run as root on each host: ${REMOVE_FIREWALL}`,
  },
  'finding.firewall-inherited': {
    text: "the adoption would open every port of {hosts}: Drover's earlier firewall is still in force there, and the spec has none",
    fix: `put the earlier firewall section into the spec, or firewall: true for the default one, and adopt again. To go without one, first run as root on each host: ${REMOVE_FIREWALL}`,
  },
} satisfies Catalog
