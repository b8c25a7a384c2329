import type { Catalog } from './definition.ts'

/** Messages about a spec. */
export const SPEC_MESSAGES = {
  // How the spec was interpreted.
  'spec.read-as': 'line {line} of the spec: {field} {typed} is read as {read}',
  'spec.left-out': 'line {line} of the spec: {field} is empty, so it counts as left out',
  'spec.paste-repaired':
    'line {line} of the spec: curly quotes, no-break spaces or other marks of pasted text are read as plain YAML, also within values. To keep a value exactly, write the whole spec without such marks and short forms',
  'spec.paste-kept':
    'line {line} of the spec: a curly quote, no-break space or similar character counts as part of the value. If it was pasted by mistake, retype it',
  'spec.release.stable': 'k3s {version}, the release that k3s calls stable now',
  'spec.release.latest': 'k3s {version}, the newest release',
  'spec.release.line': 'k3s {version}, the newest stable release of {line}',
  'spec.release.cached': "k3s {version}, the newest in the coordinator's cache",
  'spec.release.unasked':
    "k3s {version}, the newest in the coordinator's cache: what {word} means now can't be looked up ({url}: {reason})",
  'spec.release.kept':
    'k3s {version}, as approved for {word}; drover plan -f SPEC --upgrade looks for a newer release',
  'spec.release.still': 'k3s {version}, as approved for {word}: there is no newer one',
  'spec.release.unsought':
    "k3s {version}, as approved for {word}: a newer one can't be looked up ({url}: {reason})",
  'spec.version-newer':
    'k3s {version} is newer than {known}, the newest that Drover has been tested with: the spec is checked against the rules for {known}',
  'spec.secret-suspected': '{place}: {why}',
  'spec.wildcard':
    "k3s {version} leaves {names} out of the certificate of the API, so kubectl can't connect by such a name: it needs {from} or newer, or each name in tlsSans",

  // k3s options. `hint` is empty, or names the nearest known name.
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
  'finding.option.needs-admin': {
    text: 'only the role admin can approve this plan, because it changes {changes}',
    fix: "apply it with an admin's token, or send the plan's id to an admin",
  },
  'finding.option.etcd-removed': {
    text: 'the etcd of k3s {since} and later ignores {name} in {field}',
    fix: 'use the setting without "experimental-", or the etcd feature gate that replaces it',
  },
  'finding.option.removed': {
    text: "Kubernetes {since} removed the {what} {name}, and k3s doesn't start with it in {field}",
    fix: 'remove {name} there',
  },
  'finding.option.locked': {
    text: "the feature gate {name} can't be turned {state} since Kubernetes {since}, and k3s doesn't start with that in {field}",
    fix: 'remove {name} there',
  },
  'finding.option.too-new': {
    text: "the {what} {name} in {field} is new in Kubernetes {since}, and a k3s that lacks it doesn't start",
    fix: 'remove {name} there until the cluster runs {since}',
  },
  'finding.option.k3s-lacks': {
    text: '{field} has the option {name}, which this k3s release lacks and would skip',
    fix: 'remove {name} there, or set k3s.version to {first} or later',
  },
  'finding.chart-without-helm': {
    text: 'with disable-helm-controller, k3s keeps logging an error about its chart gateway-api-crd, which hides other errors',
    fix: 'add gateway-api-crd to disable in serverOptions',
  },
  'finding.option.k3s-removed': {
    text: "k3s {since} removed the option {name}, which {field} has: a server skips it, and an agent doesn't start with it{hint}",
    fix: 'remove {name} there',
  },
  'finding.option.denied': {
    text: 'the policy of {host} denies {denied}',
    fix: 'remove that from the spec, or change deny_options in /etc/drover/policy.json on {host}',
  },
  'finding.option.node-ip': {
    text: 'kubelet-arg gives {host} node-ip={value}, but its node address is {ip}',
    fix: 'remove that argument, and choose the address with network.node or nodes.{host}.address',
  },
  'finding.option.bind-address': {
    text: '{host} would listen only on {value} (bind-address), but other hosts reach it at {ip}',
    fix: 'remove bind-address, or set nodes.{host}.options.bind-address to its node address',
  },
  'finding.option.mismatch': {
    text: "k3s doesn't let a server join unless {option} is the same on all, but it is {value} on {host} and {otherValue} on {other}",
    fix: 'set {option} in the spec to the value that the running servers have in /etc/rancher/k3s/config.yaml.d/60-adopted.yaml',
  },
  'finding.encryption.on': {
    text: 'the encryption of Secrets is turned on for good, which restarts the server twice',
    fix: 'apply when the API may be away for a minute',
  },
  'finding.encryption.on-several': {
    text: "the encryption of Secrets is turned on for good, which restarts each server twice; during the second round, servers that haven't restarted yet can't read Secrets",
    fix: 'apply when no pods need to start for a few minutes',
  },
  'finding.encryption.old-k3s': {
    text: "k3s {have} can't turn on secrets-encryption in a running cluster; that needs {from} or newer",
    fix: 'upgrade first: apply the spec with k3s.version {from} or newer and without secrets-encryption, then add it',
  },
  'finding.encryption.off': {
    text: "secrets-encryption can't be turned off: k3s could no longer read the cluster's Secrets",
    fix: 'put secrets-encryption: true back into serverOptions',
  },
  'finding.encryption.restored-off': {
    text: 'the snapshot is from before secrets-encryption was turned on, so the restore turns it off',
    fix: 'to encrypt the Secrets again, apply your spec after the restore',
  },
  'finding.encryption.restored-on': {
    text: "the snapshot's Secrets are encrypted, so the restore turns secrets-encryption on",
    fix: 'add secrets-encryption: true to serverOptions in your spec file',
  },
  'step.k3s.rotate.encryption-1': 'prepare cluster {cluster} for the encryption of Secrets',
  'step.k3s.rotate.encryption-2': 'create a key for cluster {cluster}, and encrypt all Secrets with it',
  'why.k3s.rotate.encryption': 'the spec turns on secrets-encryption',
  'why.snapshot.encryption':
    'this snapshot lets you recover the data as it was before its Secrets were encrypted',

  // Files and registries.
  'why.config.files': "files on {host} don't match the spec: {files}",
  'why.config.files.same': '{host} already has {files}, which Drover now manages; nothing restarts',
  'finding.file-unlisted': {
    text: "{option} names {path}, which the spec doesn't deliver to {hosts}",
    fix: 'so that new and replaced hosts get it, {fix}',
  },
  'finding.file-missing': {
    text: "{option} names {path}, which is missing on {hosts} and which the spec doesn't deliver",
    fix: '{fix}',
  },
  'finding.file-removed': {
    text: '{option} still names {path}, which the spec no longer delivers to {hosts}',
    fix: 'remove that setting too, or {fix}',
  },
  'finding.file-overwritten': {
    text: "{path} on {hosts} wasn't written by Drover, and the spec's content replaces it",
    fix: 'if you still need the old content, copy it before you approve',
  },
  'finding.file-link': {
    text: "{link} on {hosts} is a symbolic link, so Drover won't write {path}",
    fix: 'replace the link with what it points to, or choose another path',
  },
  'finding.file-destination': {
    text: '{path} {reason} on {hosts}',
    fix: 'correct the path, or limit the entry with hosts',
  },
  'finding.file-syntax': {
    text: "{path} isn't valid YAML in its line {line}, so k3s may not start with it",
    fix: 'correct that line of the file',
  },
  'finding.file-host': {
    text: "{path} is for {name}, which isn't a host of this cluster",
    fix: 'correct the name under hosts in that entry of files',
  },
  'finding.registries-unlisted': {
    text: "{path} exists on {hosts} but not on {without}, and the spec doesn't deliver it",
    fix: 'copy its content into the spec, under registries',
  },
  'finding.no-mirrors': {
    text: 'embedded-registry shares only the images of registries that are listed as mirrors, and the spec lists none',
    fix: 'add this to the spec: registries: { mirrors: { "*": {} } }',
  },
  'finding.registry-port': {
    text: "the registry settings for {name} don't apply to {endpoint}, because k3s looks them up by the exact host and port",
    fix: 'under configs, rename that entry to "{endpoint}"; if these are two registries, add an empty entry "{endpoint}": {}',
  },
  'finding.registry-mirror': {
    text: "the login and TLS settings for {name} don't apply to the mirror {mirror}, because k3s looks them up by the mirror's own host and port",
    fix: 'under configs, put them in an entry "{mirror}"; if the mirror needs none, add an empty entry "{mirror}": {}',
  },
  'finding.registry-url': {
    text: 'the registry settings for {host} are never used, because their key has a scheme or a path',
    fix: 'under configs, rename that entry to "{host}"',
  },
  'finding.registry-wildcard': {
    text: 'the registry login under "*" is never used, because containerd looks logins up by host and port',
    fix: 'under configs, put it in an entry for each registry or mirror that needs it',
  },
  'finding.registry-auths': {
    text: 'the registry login for {host} is never used, because k3s ignores auths',
    fix: 'move it to configs, as auth in an entry "{host}"',
  },

  // Anonymous access.
  'finding.anonymous-default': {
    text: 'the API accepts requests without a login: with authentication-config, k3s leaves anonymous access to {path}, where it is on by default',
    fix: 'add this line to that file: anonymous: { enabled: false }',
  },
  'finding.anonymous-enabled': {
    text: 'the API accepts requests without a login on every path, because {path} enables anonymous access',
    fix: 'in that file, write anonymous: { enabled: false }, or limit it: anonymous: { enabled: true, conditions: [{ path: /livez }, { path: /readyz }] }',
  },
  'finding.anonymous-unknown': {
    text: "the API may accept requests without a login: with authentication-config, k3s leaves anonymous access to {path}, where it is on by default, and Drover can't read that file from the spec",
    fix: 'list it under files, with the line anonymous: { enabled: false }; or, if it has no anonymous section, add anonymous-auth=false to kube-apiserver-arg',
  },
  'finding.anonymous-twice': {
    text: "kube-apiserver won't start, because it gets both the flag anonymous-auth and an anonymous section in {path}",
    fix: 'in kube-apiserver-arg, write authentication-config={path} and remove anonymous-auth',
  },
  'spec.empty-selector.include': {
    text: 'entry {entry} of volumeBackups.include has no namespace, name or labels, so it includes every claim',
    fix: 'give it one of them, or remove it',
  },
  'spec.empty-selector.exclude': {
    text: 'entry {entry} of volumeBackups.exclude has no namespace, name or labels, so it excludes every claim, and no volume is backed up',
    fix: 'give it one of them, or remove it',
  },
  'spec.empty-selector.claims': {
    text: 'entry {entry} of volumeBackups.claims has no namespace, name or labels, so its mode applies to every claim that no earlier entry selects',
    fix: "give it one of them, unless that's what you want",
  },
  'finding.anonymous-kubelet': {
    text: 'the kubelet accepts requests without a login, because {path} enables anonymous access',
    fix: 'in that file, write authentication: { anonymous: { enabled: false } }',
  },
  'finding.kubelet-read-only-port': {
    text: "other machines can read the host's pods without a login, because {path} sets readOnlyPort",
    fix: 'in that file, set that port to 0',
  },

  // Named secrets.
  'finding.secret-missing': {
    text: "cluster {cluster} has no secret called {name}, which the spec uses in {users}; a secret of another cluster can't be used",
    fix: 'store it with: drover secret set {name} --cluster {cluster}',
  },
  'finding.undoes-edit': {
    text: 'this file undoes a newer edit of {fields} by {by}, in plan {plan} of {cluster}',
    fix: 'to keep that edit, copy it into your file from: drover get spec {cluster}',
  },
  'finding.secret-changed': {
    text: 'the secret {name} has a new value (revision {revision}), for {users}',
    fix: 'pods that read a secret only when they start need a restart afterwards',
  },
  'finding.secrets-too-large': {
    text: 'the secrets {names} are too large together for one step on {host}',
    fix: 'split their manifest into several add-ons, or move what is public, such as certificates, from the secrets into the spec',
  },
} satisfies Catalog
