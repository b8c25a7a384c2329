/**
 * How a k3s flag takes values. A `switch` takes none unless it is written `--name=value`, and each use of a
 * `list` flag adds one.
 */
export type FlagKind = 'switch' | 'list' | 'value'

const FLAG_NAMES_BY_KIND: Readonly<Record<FlagKind, string>> = {
  switch: `alsologtostderr cluster-init cluster-reset debug disable-agent disable-apiserver
    disable-apiserver-lb disable-cloud-controller disable-controller-manager disable-default-registry-endpoint
    disable-etcd disable-helm-controller disable-kube-proxy disable-network-policy disable-scheduler docker
    embedded-registry enable-pprof etcd-disable-snapshots etcd-expose-metrics etcd-s3 etcd-s3-insecure
    etcd-s3-skip-ssl-verify etcd-snapshot-compress flannel-external-ip flannel-ipv6-masq kine-tls
    nonroot-devices prefer-bundled-bin protect-kernel-defaults rootless secrets-encryption selinux
    supervisor-metrics tls-san-security with-node-id`,
  list: `airgap-extra-registry cluster-cidr cluster-dns disable etcd-arg etcd-snapshot-restrictions
    helm-controller-arg kube-apiserver-arg kube-cloud-controller-arg kube-cloud-controller-manager-arg
    kube-controller-arg kube-controller-manager-arg kube-proxy-arg kube-scheduler-arg kubelet-arg
    node-external-dns node-external-ip node-internal-dns node-ip node-label node-taint service-cidr tls-san`,
  value: `advertise-address advertise-port agent-token agent-token-file apiserver-bind-address
    apiserver-lb-policy apiserver-port bind-address cluster-domain cluster-reset-restore-path config
    container-runtime-endpoint data-dir datastore-cafile datastore-certfile datastore-endpoint
    datastore-keyfile default-local-storage-path default-runtime egress-selector-mode etcd-s3-access-key
    etcd-s3-bucket etcd-s3-bucket-lookup-type etcd-s3-config-secret etcd-s3-endpoint etcd-s3-endpoint-ca
    etcd-s3-folder etcd-s3-proxy etcd-s3-region etcd-s3-retention etcd-s3-secret-key etcd-s3-session-token
    etcd-s3-timeout etcd-snapshot-dir etcd-snapshot-name etcd-snapshot-reconcile-interval
    etcd-snapshot-retention etcd-snapshot-schedule-cron flannel-backend flannel-cni-conf flannel-conf
    flannel-iface helm-job-image https-listen-port image-credential-provider-bin-dir
    image-credential-provider-config image-service-endpoint lb-server-port log node-name pause-image
    private-registry resolv-conf secrets-encryption-provider server service-node-port-range
    servicelb-namespace snapshotter supervisor-port system-default-registry token token-file v vmodule
    vpn-auth vpn-auth-file write-kubeconfig write-kubeconfig-group write-kubeconfig-mode
    write-kubeconfig-name`,
}

/** The flags of `k3s server` and `k3s agent` up to v1.37. */
export const FLAG_KINDS: ReadonlyMap<string, FlagKind> = new Map(
  (['switch', 'list', 'value'] as const).flatMap((kind) =>
    FLAG_NAMES_BY_KIND[kind].split(/\s+/).map((name) => [name, kind] as const),
  ),
)

/** List flags whose entries may hold several comma-separated values. */
export const COMMA_SEPARATED_FLAGS: ReadonlySet<string> = new Set([
  'cluster-cidr',
  'cluster-dns',
  'disable',
  'node-external-ip',
  'node-ip',
  'node-label',
  'node-taint',
  'service-cidr',
  'tls-san',
])

/** Flags whose values never leave the host. k3s's own masking misses some, such as `-t=…`. */
export const SECRET_FLAGS: ReadonlySet<string> = new Set([
  'agent-token',
  'datastore-endpoint',
  'etcd-s3-access-key',
  'etcd-s3-proxy',
  'etcd-s3-secret-key',
  'etcd-s3-session-token',
  'token',
  'vpn-auth',
])

/**
 * Maps each K3S_ environment variable to the flag that it sets. The command line and config files take
 * precedence.
 */
export const K3S_FLAG_BY_ENV_VAR: ReadonlyMap<string, string> = new Map(
  Object.entries({
    K3S_AGENT_TOKEN: 'agent-token',
    K3S_AGENT_TOKEN_FILE: 'agent-token-file',
    K3S_APISERVER_BIND_ADDRESS: 'apiserver-bind-address',
    K3S_APISERVER_PORT: 'apiserver-port',
    K3S_CLUSTER_INIT: 'cluster-init',
    K3S_CLUSTER_RESET: 'cluster-reset',
    K3S_CONFIG_FILE: 'config',
    K3S_DATA_DIR: 'data-dir',
    K3S_DATASTORE_CAFILE: 'datastore-cafile',
    K3S_DATASTORE_CERTFILE: 'datastore-certfile',
    K3S_DATASTORE_ENDPOINT: 'datastore-endpoint',
    K3S_DATASTORE_KEYFILE: 'datastore-keyfile',
    K3S_DEBUG: 'debug',
    K3S_KUBECONFIG_GROUP: 'write-kubeconfig-group',
    K3S_KUBECONFIG_MODE: 'write-kubeconfig-mode',
    K3S_KUBECONFIG_NAME: 'write-kubeconfig-name',
    K3S_KUBECONFIG_OUTPUT: 'write-kubeconfig',
    K3S_LB_SERVER_PORT: 'lb-server-port',
    K3S_NODE_NAME: 'node-name',
    K3S_RESOLV_CONF: 'resolv-conf',
    K3S_SELINUX: 'selinux',
    K3S_SUPERVISOR_PORT: 'supervisor-port',
    K3S_SYSTEM_DEFAULT_REGISTRY: 'system-default-registry',
    K3S_TOKEN: 'token',
    K3S_TOKEN_FILE: 'token-file',
    K3S_URL: 'server',
    K3S_VPN_AUTH: 'vpn-auth',
    K3S_VPN_AUTH_FILE: 'vpn-auth-file',
  }),
)

/**
 * The flags that `k3s agent` accepts from environment variables. The other variables set server-only flags,
 * and a k3s agent exits if its config has those.
 */
export const K3S_AGENT_ENV_FLAGS: ReadonlySet<string> = new Set([
  'config',
  'data-dir',
  'debug',
  'lb-server-port',
  'node-name',
  'resolv-conf',
  'selinux',
  'server',
  'token',
  'token-file',
  'vpn-auth',
  'vpn-auth-file',
])
