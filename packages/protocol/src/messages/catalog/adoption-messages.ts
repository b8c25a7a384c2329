/** Messages about the settings of an adopted k3s. */
export const ADOPTION_MESSAGES = {
  'finding.adopt.differs': 'at the next start of k3s on {host}, {option} changes from {from} to {to}',
  'finding.adopt.s3':
    "Drover's backups replace the S3 uploads of k3s on {host} at its next start, and k3s's flags name no bucket for them",
  'finding.adopt.s3-target':
    "Drover's backups of {cluster} replace the S3 uploads of k3s on {host} at its next start; to keep using the bucket, add it as a backup target: {target}",
  'finding.adopt.s3-continues':
    "k3s on {host} goes on uploading its own snapshots to S3; for Drover's backups of {cluster} to go there too, add a backup target: {target}",
  'finding.adopt.snapshots':
    "Drover's snapshots replace those of k3s on {host}: schedule {schedule}, keep {keep}",
  'finding.adopt.snapshots-differ':
    "Drover's snapshots replace those of k3s on {host}, and don't follow these settings: {options}",
  'finding.adopt.unwritable':
    "k3s on {host} runs with values that Drover can't write to a config file: {options}",
  'finding.adopt.dual-stack': 'the cluster is dual-stack, but the Node of {host} shows only the address {ip}',
  'finding.adopt.service-losses':
    "Drover's unit {unit} on {host} doesn't have these settings of the current one: {settings}",
  'finding.service-override': 'on {host}, {file} sets {name} for k3s, which overrides the spec',
  'finding.settings-repairable':
    "k3s on {host} won't start correctly: an earlier version of Drover wrote wrong values for {options} when it adopted {cluster}",
  'finding.settings-damaged':
    "k3s on {host} won't start: an earlier version of Drover wrote wrong values for {options}, and before-drover doesn't have the right ones",
  'finding.settings-unchecked':
    'the Drover agent that adopted k3s on {host} may have written settings that k3s fails to start with',
  'finding.adopt.both-snapshots':
    'k3s on {host} goes on taking its own snapshots, and Drover takes its backups beside them',
  'finding.adopt.file-missing':
    "k3s on {hosts} reads {path}, which isn't in the spec, so new hosts won't get it",
  'finding.adopt.files-unknown':
    "the Drover agent on {hosts} is too old to report registries.yaml and k3s's other files, so the spec may lack them",
  'finding.adopt.secrets':
    'the hosts send the values of these secrets to the coordinator, encrypted: {names}',
  'adopt.secret-differs':
    '{host} has another value for secret {name} than the stored one, and keeps it until that file is next written; to keep it for good, give {host} a file and a secret of its own in the spec',
  'finding.kept-settings':
    "k3s on {hosts} has settings from its adoption that aren't in the spec: {options}; as a spec: {lines}",
  'finding.kept-not-shared':
    "{added} will run without these settings of {hosts}, which aren't in the spec: {options}",
  'finding.kept-unknown':
    '{added} may run with other settings than {hosts}, whose Drover agent is too old to report what its adoption kept outside the spec',
  'step.k3s.merge-settings': "move {options} from 60-adopted.yaml to Drover's k3s settings",
  'why.merge-settings': 'the spec now has what {host} kept outside it; this step restarts nothing',
  'step.k3s.repair-settings': 'repair {options} in 60-adopted.yaml from before-drover',
  'why.repair-settings': 'an earlier version of Drover wrote them wrongly on {host}; nothing restarts',
} as const

const ADOPTED_CONFIG_PATH = '/etc/rancher/k3s/config.yaml.d/60-adopted.yaml'

const ADD_TARGET =
  'after the adoption, set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY to the keys that k3s uses on {host} (its settings are kept in /etc/rancher/k3s/before-drover), and run: drover backup target add {cluster} {target} --cluster {cluster}'

/** The remedy for each adoption finding. */
export const ADOPTION_FIXES = {
  'finding.adopt.differs': `approve if that is fine; to undo it later, set {option} in ${ADOPTED_CONFIG_PATH} on {host}`,
  'finding.adopt.s3':
    'take the settings from the Secret that etcd-s3-config-secret names, and after the adoption run drover backup target add NAME s3://BUCKET/PREFIX --endpoint URL --credentials-file FILE. What is in S3 stays',
  'finding.adopt.s3-continues': ADD_TARGET,
  'finding.adopt.s3-target': ADD_TARGET,
  'finding.adopt.snapshots': 'nothing to do; to change them, set snapshots in the spec',
  'finding.adopt.snapshots-differ':
    'check snapshots in the spec before you approve; the snapshots that k3s has taken stay where they are',
  'finding.adopt.unwritable':
    'remove these settings on {host} or give them other values, restart k3s there, then run drover adopt NAME --from HOSTS again',
  'finding.adopt.dual-stack':
    'set node-ip to both addresses on {host}, restart k3s there, then run drover adopt NAME --from HOSTS again',
  'finding.adopt.service-losses':
    'to keep them, first move them to a drop-in, which Drover leaves alone: run systemctl edit {unit} on {host}',
  'finding.adopt.both-snapshots':
    "nothing to do; to end k3s's own, remove the etcd-snapshot and etcd-s3 options from the spec later",
  'finding.adopt.file-missing':
    'after the adoption, add it to the spec under files, or under registries if it is registries.yaml, and apply the spec. Write each password or key as a reference to a named secret, which you store with drover secret set NAME',
  'finding.adopt.files-unknown':
    'to have them in the spec, update the Drover agent first: run drover join-command, then run the command that it prints on {hosts}. Then delete the spec, and run drover adopt NAME --from HOSTS again',
  'finding.adopt.secrets': 'nothing to do; the spec refers to them by name',
  'finding.kept-settings':
    'add these fields to the spec and run drover apply -f SPEC, so that new hosts get them too',
  'finding.kept-not-shared': `add them to the spec, or put those that a spec can't hold into ${ADOPTED_CONFIG_PATH} on {added} before you approve`,
  'finding.kept-unknown': `look at ${ADOPTED_CONFIG_PATH} on {hosts}, or update the Drover agent there: run drover join-command, then run the command that it prints`,
  'finding.service-override':
    'on {host}, move the settings that you need to a file in /etc/rancher/k3s/config.yaml.d, remove {name} from {file}, and run systemctl daemon-reload',
  'finding.settings-repairable':
    "don't restart k3s there; run drover apply -f SPEC for {cluster}, and approve the repair",
  'finding.settings-damaged': `before k3s restarts, correct them in ${ADOPTED_CONFIG_PATH} on {host}; a dual-stack host needs both addresses in node-ip`,
  'finding.settings-unchecked':
    'before k3s restarts there, update the Drover agent, which checks them: run drover join-command, then run the command that it prints on {host}',
} as const
