import type { K3sOptionTable } from './option.ts'

const server = { on: 'server' } as const
const onBothRoles = { on: 'both' } as const

const NAME_FORMAT = {
  pattern: /^[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?$/,
  text: 'lower-case letters, digits and dashes, with no dash at either end',
}
const DOMAIN = { pattern: /^[a-z0-9](?:[a-z0-9.-]{0,251}[a-z0-9])?$/, text: 'a domain name' }
const ADDRESS = { pattern: /^(?=.*[.:])[0-9a-fA-F:.]+$/, text: 'an address' }
const IMAGE = {
  pattern: /^(?!.*:\/\/)[a-z0-9][\w.:/-]{0,200}(?:@sha256:[0-9a-f]{64})?$/,
  text: 'the name of an image or registry',
}
const PATH = { pattern: /^\//, text: 'an absolute path' }
const FILE_MODE = { pattern: /^0?[4-7][04-7]{2}$/, text: 'an octal file mode' }
const PORTS = {
  pattern: /^\d{1,5}-\d{1,5}$/,
  text: 'two ports such as 30000-32767, the lower one first and none above 65535',
  fits: (word: string): boolean => {
    const [from = 0, to = 0] = word.split('-').map(Number)
    return from <= to && to <= 65_535
  },
}
const MODULES = { pattern: /^[\w*.-]+=\d{1,2}(?:,[\w*.-]+=\d{1,2})*$/, text: 'pairs such as controller=4' }
const DURATION = { pattern: /^(?:[\d.]+(?:ms|s|m|h))+$/, text: 'a duration such as 10m' }

const text = (example: string) => ({ type: 'string', example }) as const
const path = (example: string) => ({ ...text(example), form: PATH }) as const
const argsOf = (component: string) => ({ type: 'list', component }) as const

/**
 * The `k3s server` and `k3s agent` options that a spec may use. Names, types and roles come from v1.37's
 * source, and are checked against the binary in `K3S_BIN` if set. systems/features.ts has those that earlier
 * releases lack.
 */
export const K3S_OPTIONS: K3sOptionTable = {
  'advertise-address': { ...server, ...text('203.0.113.11'), form: ADDRESS },
  'advertise-port': { ...server, type: 'int', example: '6443' },
  'airgap-extra-registry': { ...onBothRoles, type: 'list', form: IMAGE, example: 'registry.example.org' },
  alsologtostderr: { ...onBothRoles, type: 'bool' },
  'apiserver-bind-address': { ...server, ...text('0.0.0.0'), form: ADDRESS },
  'apiserver-port': { ...server, type: 'int', example: '6444' },
  'bind-address': { ...onBothRoles, ...text('0.0.0.0'), form: ADDRESS },
  'cluster-dns': { ...server, type: 'list', form: ADDRESS, example: '10.43.0.10' },
  'cluster-domain': { ...server, ...text('cluster.local'), form: DOMAIN },
  'container-runtime-endpoint': { ...onBothRoles, ...text('/run/containerd/containerd.sock') },
  'data-dir': { ...onBothRoles, ...path('/srv/k3s') },
  debug: { ...onBothRoles, type: 'bool' },
  'default-local-storage-path': { ...server, ...path('/srv/volumes') },
  'default-runtime': { ...onBothRoles, ...text('runc'), form: NAME_FORMAT },
  disable: {
    ...server,
    type: 'list',
    choices: [
      'traefik',
      'servicelb',
      'coredns',
      'local-storage',
      'metrics-server',
      'runtimes',
      'gateway-api-crd',
    ],
    isOpen: true,
  },
  'disable-apiserver-lb': { on: 'agent', type: 'bool' },
  'disable-cloud-controller': { ...server, type: 'bool' },
  'disable-controller-manager': { ...server, type: 'bool' },
  'disable-default-registry-endpoint': { ...onBothRoles, type: 'bool' },
  'disable-helm-controller': { ...server, type: 'bool' },
  'disable-kube-proxy': { ...server, type: 'bool' },
  'disable-network-policy': { ...server, type: 'bool' },
  'disable-scheduler': { ...server, type: 'bool' },
  docker: { ...onBothRoles, type: 'bool' },
  'egress-selector-mode': { ...server, type: 'string', choices: ['agent', 'cluster', 'pod', 'disabled'] },
  'embedded-registry': { ...server, type: 'bool' },
  'enable-pprof': { ...onBothRoles, type: 'bool' },
  'etcd-arg': { ...server, ...argsOf('etcd') },
  'etcd-disable-snapshots': { ...server, type: 'bool' },
  'etcd-expose-metrics': { ...server, type: 'bool' },
  'etcd-s3': { ...server, type: 'bool' },
  'etcd-s3-access-key': { ...server, ...text('${secret:s3-access-key}') },
  'etcd-s3-bucket': { ...server, ...text('k3s-snapshots') },
  'etcd-s3-bucket-lookup-type': { ...server, type: 'string', choices: ['auto', 'dns', 'path'] },
  'etcd-s3-config-secret': { ...server, ...text('k3s-etcd-s3') },
  'etcd-s3-endpoint': { ...server, ...text('s3.example.org') },
  'etcd-s3-endpoint-ca': { ...server, ...text('/etc/rancher/k3s/s3-ca.crt') },
  'etcd-s3-folder': { ...server, ...text('home') },
  'etcd-s3-insecure': { ...server, type: 'bool' },
  'etcd-s3-proxy': { ...server, ...text('http://proxy.example.org:3128') },
  'etcd-s3-region': { ...server, ...text('us-east-1') },
  'etcd-s3-retention': { ...server, type: 'int', example: '5' },
  'etcd-s3-secret-key': { ...server, ...text('${secret:s3-secret-key}') },
  'etcd-s3-session-token': { ...server, ...text('${secret:s3-session-token}') },
  'etcd-s3-skip-ssl-verify': { ...server, type: 'bool' },
  'etcd-s3-timeout': { ...server, ...text('5m'), form: DURATION },
  'etcd-snapshot-compress': { ...server, type: 'bool' },
  'etcd-snapshot-dir': { ...server, ...path('/srv/snapshots') },
  'etcd-snapshot-name': { ...server, ...text('etcd-snapshot') },
  'etcd-snapshot-reconcile-interval': { ...server, ...text('10m'), form: DURATION },
  'etcd-snapshot-retention': { ...server, type: 'int', example: '5' },
  'etcd-snapshot-schedule-cron': { ...server, ...text('0 */12 * * *') },
  'flannel-backend': { ...server, type: 'string', choices: ['vxlan', 'host-gw', 'wireguard-native', 'none'] },
  'flannel-cni-conf': { ...onBothRoles, ...path('/etc/rancher/k3s/flannel.conflist') },
  'flannel-conf': { ...onBothRoles, ...path('/etc/rancher/k3s/flannel.json') },
  'flannel-external-ip': { ...server, type: 'bool' },
  'flannel-ipv6-masq': { ...server, type: 'bool' },
  'helm-controller-arg': { ...server, ...argsOf('helm-controller'), example: 'threads=4' },
  'helm-job-image': { ...server, ...text('rancher/klipper-helm'), form: IMAGE },
  'https-listen-port': { ...server, type: 'int', example: '6443' },
  'image-credential-provider-bin-dir': { ...onBothRoles, ...path('/var/lib/rancher/credentialprovider/bin') },
  'image-credential-provider-config': {
    ...onBothRoles,
    ...path('/etc/rancher/k3s/credential-providers.yaml'),
  },
  'image-service-endpoint': { ...onBothRoles, ...text('/run/containerd/containerd.sock') },
  'kube-apiserver-arg': { ...server, ...argsOf('kube-apiserver') },
  'kube-cloud-controller-manager-arg': { ...server, ...argsOf('cloud-controller-manager') },
  'kube-controller-manager-arg': { ...server, ...argsOf('kube-controller-manager') },
  'kube-proxy-arg': { ...onBothRoles, ...argsOf('kube-proxy') },
  'kube-scheduler-arg': { ...server, ...argsOf('kube-scheduler') },
  'kubelet-arg': { ...onBothRoles, ...argsOf('kubelet') },
  'lb-server-port': { ...onBothRoles, type: 'int', example: '6444' },
  log: { ...onBothRoles, ...path('/var/log/k3s.log') },
  'node-external-dns': { ...onBothRoles, type: 'list', form: DOMAIN, example: 'node-1.example.org' },
  'node-external-ip': { ...onBothRoles, type: 'list', form: ADDRESS, example: '203.0.113.11' },
  'node-internal-dns': { ...onBothRoles, type: 'list', form: DOMAIN, example: 'node-1.internal' },
  'nonroot-devices': { ...onBothRoles, type: 'bool' },
  'pause-image': { ...onBothRoles, ...text('rancher/mirrored-pause'), form: IMAGE },
  'prefer-bundled-bin': { ...onBothRoles, type: 'bool' },
  'private-registry': { ...onBothRoles, ...path('/etc/rancher/k3s/registries.yaml') },
  'protect-kernel-defaults': { ...onBothRoles, type: 'bool' },
  'resolv-conf': { ...onBothRoles, ...path('/run/systemd/resolve/resolv.conf') },
  'secrets-encryption': { ...server, type: 'bool' },
  'secrets-encryption-provider': { ...server, type: 'string', choices: ['aescbc', 'secretbox'] },
  selinux: { ...onBothRoles, type: 'bool' },
  'service-node-port-range': { ...server, ...text('30000-32767'), form: PORTS },
  'servicelb-namespace': { ...server, ...text('kube-system'), form: NAME_FORMAT },
  snapshotter: {
    ...onBothRoles,
    type: 'string',
    choices: ['overlayfs', 'fuse-overlayfs', 'native', 'stargz', 'btrfs', 'zfs'],
    isOpen: true,
  },
  'supervisor-metrics': { ...server, type: 'bool' },
  'supervisor-port': { ...server, type: 'int', example: '6443' },
  'system-default-registry': { ...server, ...text('registry.example.org'), form: IMAGE },
  'tls-san-security': { ...server, type: 'bool' },
  v: { ...onBothRoles, type: 'int', example: '2' },
  vmodule: { ...onBothRoles, ...text('controller=4'), form: MODULES },
  'write-kubeconfig': { ...server, ...path('/etc/rancher/k3s/k3s.yaml') },
  'write-kubeconfig-group': { ...server, ...text('sudo') },
  'write-kubeconfig-mode': { ...server, ...text('0600'), form: FILE_MODE },
  'write-kubeconfig-name': { ...server, ...text('home') },
}
