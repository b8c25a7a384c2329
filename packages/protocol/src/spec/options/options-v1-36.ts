import type { K3sOptionTable } from './option.ts'
import {
  API_SERVER_ARGS,
  CONTROLLER_ARGS,
  KUBELET_ARGS,
  PROXY_ARGS,
  SCHEDULER_ARGS,
} from './component-args.ts'

const server = { on: 'server' } as const
const both = { on: 'both' } as const

const NAME = {
  pattern: /^[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?$/,
  text: 'lower-case letters, digits and dashes, with no dash at either end',
}
const DOMAIN = { pattern: /^[a-z0-9](?:[a-z0-9.-]{0,251}[a-z0-9])?$/, text: 'a domain name' }
const ADDRESS = { pattern: /^(?=.*[.:])[0-9a-fA-F:.]+$/, text: 'an address' }
const IMAGE = {
  pattern: /^(?!.*:\/\/)[a-z0-9][a-z0-9._:/-]{0,200}(?:@sha256:[0-9a-f]{64})?$/,
  text: 'the name of an image or registry',
}
const DATA_PATH = {
  pattern: /^\/(?:var\/lib|srv|mnt|opt|data)(?:\/[\w-][\w.-]*)+$/,
  text: 'a folder below /var/lib, /srv, /mnt, /opt or /data',
}
const REGISTRY_FILE = {
  pattern: /^\/etc\/rancher\/k3s\/[\w-]+\.yaml$/,
  text: 'a YAML file in /etc/rancher/k3s',
}
const RESOLV_CONF = {
  pattern: /^\/(?:etc|run\/systemd\/resolve)\/[\w-]+\.conf$/,
  text: 'a .conf file in /etc or /run/systemd/resolve',
}
const ROOT_ONLY = {
  pattern: /^0?600$/,
  text: '0600, since whoever can read this kubeconfig is an admin of the cluster',
}
const PORTS = {
  pattern: /^[1-9]\d{3,4}-[1-9]\d{3,4}$/,
  text: 'two ports such as 30000-32767, the lower one first and none above 65535',
  fits: (word: string): boolean => {
    const [from = 0, to = 0] = word.split('-').map(Number)
    return from <= to && to <= 65_535
  },
}
const MODULES = { pattern: /^[\w*.]+=\d{1,2}(?:,[\w*.]+=\d{1,2})*$/, text: 'pairs such as controller=4' }

/**
 * The `k3s server` and `k3s agent` options that a spec may use, excluding those that Drover sets. Names,
 * types and roles come from v1.36's `--help`, and are checked against the binary in `K3S_BIN` if set. They
 * differ from v1.32.4's only in `etcd-s3-*`.
 */
export const OPTIONS_V1_36: K3sOptionTable = {
  'cluster-dns': { ...server, type: 'list', form: ADDRESS, example: '10.43.0.10' },
  'cluster-domain': { ...server, type: 'string', form: DOMAIN, example: 'cluster.local' },
  debug: { ...both, type: 'bool' },
  'default-local-storage-path': { ...server, type: 'string', form: DATA_PATH, example: '/srv/volumes' },
  'default-runtime': { ...both, type: 'string', form: NAME, example: 'runc' },
  disable: {
    ...server,
    type: 'list',
    choices: ['traefik', 'servicelb', 'coredns', 'local-storage', 'metrics-server', 'runtimes'],
  },
  'disable-apiserver-lb': { on: 'agent', type: 'bool' },
  'disable-cloud-controller': { ...server, type: 'bool' },
  'disable-default-registry-endpoint': { ...both, type: 'bool' },
  'disable-helm-controller': { ...server, type: 'bool' },
  'disable-kube-proxy': { ...server, type: 'bool' },
  'disable-network-policy': { ...server, type: 'bool' },
  'disable-scheduler': { ...server, type: 'bool' },
  'egress-selector-mode': { ...server, type: 'string', choices: ['agent', 'cluster', 'pod', 'disabled'] },
  'embedded-registry': { ...server, type: 'bool' },
  'flannel-backend': { ...server, type: 'string', choices: ['vxlan', 'host-gw', 'wireguard-native', 'none'] },
  'flannel-external-ip': { ...server, type: 'bool' },
  'flannel-ipv6-masq': { ...server, type: 'bool' },
  'helm-job-image': { ...server, type: 'string', form: IMAGE, example: 'rancher/klipper-helm' },
  'kube-apiserver-arg': { ...server, type: 'list', args: API_SERVER_ARGS },
  'kube-controller-manager-arg': { ...server, type: 'list', args: CONTROLLER_ARGS },
  'kube-proxy-arg': { ...both, type: 'list', args: PROXY_ARGS },
  'kube-scheduler-arg': { ...server, type: 'list', args: SCHEDULER_ARGS },
  'kubelet-arg': { ...both, type: 'list', args: KUBELET_ARGS },
  'lb-server-port': { ...both, type: 'int', example: '6444' },
  'node-external-dns': { ...both, type: 'list', form: DOMAIN, example: 'node-1.example.org' },
  'node-external-ip': { ...both, type: 'list', form: ADDRESS, example: '203.0.113.11' },
  'node-internal-dns': { ...both, type: 'list', form: DOMAIN, example: 'node-1.internal' },
  'nonroot-devices': { ...both, type: 'bool' },
  'pause-image': { ...both, type: 'string', form: IMAGE, example: 'rancher/mirrored-pause' },
  'prefer-bundled-bin': { ...both, type: 'bool' },
  'private-registry': {
    ...both,
    type: 'string',
    form: REGISTRY_FILE,
    example: '/etc/rancher/k3s/registries.yaml',
  },
  'protect-kernel-defaults': { ...both, type: 'bool' },
  'resolv-conf': { ...both, type: 'string', form: RESOLV_CONF, example: '/run/systemd/resolve/resolv.conf' },
  'secrets-encryption': { ...server, type: 'bool' },
  'secrets-encryption-provider': { ...server, type: 'string', choices: ['aescbc', 'secretbox'] },
  selinux: { ...both, type: 'bool' },
  'service-node-port-range': { ...server, type: 'string', form: PORTS, example: '30000-32767' },
  'servicelb-namespace': { ...server, type: 'string', form: NAME, example: 'kube-system' },
  snapshotter: {
    ...both,
    type: 'string',
    choices: ['overlayfs', 'fuse-overlayfs', 'native', 'stargz', 'btrfs', 'zfs'],
  },
  'supervisor-metrics': { ...server, type: 'bool' },
  'system-default-registry': { ...server, type: 'string', form: IMAGE, example: 'registry.example.org' },
  'tls-san-security': { ...server, type: 'bool' },
  v: { ...both, type: 'int', example: '2' },
  vmodule: { ...both, type: 'string', form: MODULES, example: 'controller=4' },
  'write-kubeconfig-mode': { ...server, type: 'string', form: ROOT_ONLY, example: '0600' },
}
