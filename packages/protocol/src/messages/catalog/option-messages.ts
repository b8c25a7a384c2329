/** Messages about the k3s options of a spec. `hint` is empty, or names the nearest known name. */
export const OPTION_MESSAGES = {
  'spec.option.unknown-common':
    "{field}: {name} isn't a k3s option that Drover knows. Servers get it, and skip it if k3s doesn't know it either. That would stop an agent, so agents get it only from agentOptions{hint}",
  'spec.option.unknown-server':
    "{field}: {name} isn't a k3s option that Drover knows. It is passed on, and a k3s server skips an option that it doesn't know{hint}",
  'spec.option.unknown-agent':
    "{field}: {name} isn't a k3s option that Drover knows. It is passed on, and a k3s agent doesn't start with an option that it doesn't know{hint}",
  'spec.option.unknown-flag':
    "{field}: {name} isn't a flag of {component} that Drover knows. It is passed on, and k3s doesn't start if {component} doesn't know it either{hint}",
  'spec.option.unknown-etcd':
    "{field}: {name} isn't a setting of {component} that Drover knows. It is passed on, and etcd ignores a setting that it doesn't know{hint}",
  'spec.option.unknown-gate':
    "{field}: {name} isn't a feature gate that Drover knows. It is passed on, and k3s doesn't start if Kubernetes doesn't know it either{hint}",
  'spec.option.unknown-value': "{field}: {name} isn't a value that Drover knows. It is passed on{hint}",
  'spec.option.unknown-component':
    "{field}: {name} isn't a component that k3s bundles. It is passed on, and only disables a manifest file of that name{hint}",
  'spec.option.risky': '{field} is {value}, so {risk}',
  'spec.option.bad-argument': "{field}: {component} can't parse this value, so k3s won't start: {why}",
  'spec.option.no-effect': 'these settings have no effect, because {why}: {names}',
  'spec.option.audit-without-policy':
    'audit-log-path records nothing without a policy: add audit-policy-file to kube-apiserver-arg, and the policy to files',
  'spec.option.log-file':
    "with the option log, k3s writes nothing to the journal, so Drover can't show its log or say why it fails: add alsologtostderr: true",
  'finding.option.needs-admin': 'only the role admin can approve this plan, because it changes {changes}',
  'finding.option.denied': 'the policy of {host} denies {denied}',
  'finding.option.node-ip': 'kubelet-arg gives {host} node-ip={value}, but its node address is {ip}',
  'finding.option.bind-address':
    '{host} would listen only on {value} (bind-address), but other hosts reach it at {ip}',
  'finding.option.mismatch':
    "k3s doesn't let a server join unless {option} is the same on all, but it is {value} on {host} and {otherValue} on {other}",
  'agent-too-old.option': 'the k3s option {option}',
  'finding.encryption.on': 'the encryption of Secrets is turned on for good, which restarts the server twice',
  'finding.encryption.on-several':
    "the encryption of Secrets is turned on for good, which restarts each server twice; during the second round, servers that haven't restarted yet can't read Secrets",
  'finding.encryption.old-k3s':
    "k3s {have} can't turn on secrets-encryption in a running cluster; that needs {from} or newer",
  'finding.encryption.off':
    "secrets-encryption can't be turned off: k3s could no longer read the cluster's Secrets",
  'finding.encryption.restored-off':
    'the snapshot is from before secrets-encryption was turned on, so the restore turns it off',
  'finding.encryption.restored-on':
    "the snapshot's Secrets are encrypted, so the restore turns secrets-encryption on",
  'step.k3s.rotate.encryption-1': 'prepare cluster {cluster} for the encryption of Secrets',
  'step.k3s.rotate.encryption-2': 'create a key for cluster {cluster}, and encrypt all Secrets with it',
  'why.k3s.rotate.encryption': 'the spec turns on secrets-encryption',
  'why.snapshot.encryption':
    'this snapshot lets you recover the data as it was before its Secrets were encrypted',
} as const

export const OPTION_FIXES = {
  'finding.option.needs-admin': "apply it with an admin's token, or send the plan's id to an admin",
  'finding.option.denied':
    'remove that from the spec, or change deny_options in /etc/drover/policy.json on {host}',
  'finding.option.node-ip':
    'remove that argument, and choose the address with network.node or nodes.{host}.address',
  'finding.option.bind-address':
    'remove bind-address, or set nodes.{host}.options.bind-address to its node address',
  'finding.option.mismatch':
    'set {option} in the spec to the value that the running servers have in /etc/rancher/k3s/config.yaml.d/60-adopted.yaml',
  'finding.encryption.on': 'apply when the API may be away for a minute',
  'finding.encryption.on-several': 'apply when no pods need to start for a few minutes',
  'finding.encryption.old-k3s':
    'upgrade first: apply the spec with k3s.version {from} or newer and without secrets-encryption, then add it',
  'finding.encryption.off': 'put secrets-encryption: true back into serverOptions',
  'finding.encryption.restored-off': 'to encrypt the Secrets again, apply your spec after the restore',
  'finding.encryption.restored-on': 'add secrets-encryption: true to serverOptions in your spec file',
} as const
