const secret = 'Drover creates the tokens and encrypts them for the hosts'
const etcd =
  "Drover sets etcd's timing from measurements and manages its members; for more room, use etcd.quotaGb"
const snapshots = 'use snapshots in the spec'
const paths = 'Drover and the k3s docs rely on the default paths'
const ports = 'k3s uses its documented ports'
const one = 'Drover decides which server creates the cluster'

/** Options that Drover sets itself, each with what to use instead. */
export const MANAGED_OPTIONS: Readonly<Record<string, string>> = {
  'advertise-address': 'use network.node',
  'advertise-port': 'the API is always on 6443',
  'agent-token': secret,
  'agent-token-file': secret,
  'airgap-extra-registry': 'use options.system-default-registry',
  alsologtostderr: 'k3s logs to the journal',
  'apiserver-bind-address': ports,
  'apiserver-port': ports,
  'bind-address': 'use network.node',
  'cluster-cidr': 'use network.pods',
  'cluster-init': one,
  'cluster-reset': one,
  'cluster-reset-restore-path': one,
  config: paths,
  'container-runtime-endpoint': 'k3s brings its own containerd',
  'data-dir': paths,
  'datastore-cafile': 'use datastore',
  'datastore-certfile': 'use datastore',
  'datastore-endpoint': 'use datastore',
  'datastore-keyfile': 'use datastore',
  'disable-agent': 'servers run workloads unless a taint in servers.taints keeps them off',
  'disable-apiserver': one,
  'disable-controller-manager': one,
  'disable-etcd': one,
  docker: 'k3s brings its own containerd',
  'etcd-arg': etcd,
  'flannel-cni-conf': 'use options.flannel-backend',
  'flannel-conf': 'use options.flannel-backend',
  'flannel-iface': 'use network.node',
  'https-listen-port': 'the API is always on 6443',
  'kine-tls': 'use datastore',
  'kube-cloud-controller-arg': 'k3s runs its own cloud controller',
  'kube-controller-arg': 'use options.kube-controller-manager-arg',
  log: 'k3s logs to the journal',
  'node-ip': 'use network.node',
  'node-label': 'use servers.labels and agents.labels',
  'node-name': 'a Node is named after its host',
  'node-taint': 'use servers.taints and agents.taints',
  rootless: 'k3s runs as root',
  server: 'agents and additional servers join through the first server',
  'service-cidr': 'use network.services',
  'supervisor-port': ports,
  'tls-san': 'use tlsSans',
  token: secret,
  'token-file': secret,
  'vpn-auth': secret,
  'vpn-auth-file': secret,
  'with-node-id': 'a Node is named after its host',
  'write-kubeconfig': paths,
  'write-kubeconfig-group': 'only root can read the kubeconfig',
}

/** Returns what to use instead of an option that Drover sets, or undefined if Drover doesn't set it. */
export const managedOptionAdvice = (name: string): string | undefined => {
  if (Object.hasOwn(MANAGED_OPTIONS, name)) return MANAGED_OPTIONS[name]
  if (/^etcd-(?:snapshot|disable-snapshots)/.test(name)) return snapshots
  return name.startsWith('etcd-') ? etcd : undefined
}

const S3 =
  "isn't supported, because Drover takes the snapshots itself: to copy them to S3, run drover backup target add NAME s3://BUCKET/PREFIX"

const PROGRAM = "isn't allowed: it names a program or socket that the kubelet would trust"

/** Options that no spec may use, with the reason. */
const REFUSED_OPTIONS: Readonly<Record<string, string>> = {
  'enable-pprof': "isn't allowed: it exposes the API server's memory",
  'image-credential-provider-bin-dir': PROGRAM,
  'image-credential-provider-config': PROGRAM,
  'image-service-endpoint': PROGRAM,
  'kube-cloud-controller-manager-arg': "isn't allowed",
}

/** Returns why a spec may not use a k3s option, or undefined if it may. */
export const forbiddenOptionReason = (name: string): string | undefined => {
  if (name.startsWith('etcd-s3')) return S3
  if (Object.hasOwn(REFUSED_OPTIONS, name)) return REFUSED_OPTIONS[name]
  const owned = managedOptionAdvice(name)
  return owned === undefined ? undefined : `Drover sets this itself: ${owned}`
}
