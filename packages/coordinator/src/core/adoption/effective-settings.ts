import { etcdArgs, type ExistingK3s, K3S_ETCD_TIMING, type K3sConfig, type Role } from '@drover/protocol'

/** k3s settings, keyed by flag name. */
export type K3sFlagValues = Readonly<Record<string, readonly string[]>>

/** The node name and addresses that k3s uses when no flag sets them. */
export type K3sHostDefaults = {
  readonly role: Role
  readonly name: string
  readonly ips: readonly string[]
  /** The interface of the default route; null if there is none. */
  readonly iface: string | null
}

/** k3s's defaults for the flags that a spec can set, or that are switched on by default. */
const DEFAULTS: K3sFlagValues = {
  'cluster-domain': ['cluster.local'],
  'egress-selector-mode': ['agent'],
  'flannel-backend': ['vxlan'],
  'lb-server-port': ['6444'],
  'private-registry': ['/etc/rancher/k3s/registries.yaml'],
  'secrets-encryption-provider': ['aescbc'],
  'service-node-port-range': ['30000-32767'],
  'servicelb-namespace': ['kube-system'],
  snapshotter: ['overlayfs'],
  'tls-san-security': ['true'],
  'write-kubeconfig-mode': ['600'],
}

/** The pod and service ranges that k3s uses by default, which depend on the family of the node's address. */
export const defaultCidrFlags = (ip: string): K3sFlagValues =>
  ip.includes(':')
    ? { 'cluster-cidr': ['fd00:42::/56'], 'service-cidr': ['fd00:43::/112'] }
    : { 'cluster-cidr': ['10.42.0.0/16'], 'service-cidr': ['10.43.0.0/16'] }

export const configToFlags = (config: K3sConfig): K3sFlagValues =>
  Object.fromEntries(Object.entries(config).map(([flag, value]) => [flag, [value].flat().map(String)]))

/** The internal addresses of a Node. */
export const nodeAddressesOf = ({ ip, secondIp }: ExistingK3s): readonly string[] =>
  secondIp === undefined ? [ip] : [ip, secondIp]

const argName = (arg: string): string => arg.replace(/[+-]?(?:=.*)?$/s, '')

const UNORDERED_FLAGS: readonly string[] = ['disable', 'node-label', 'node-taint', 'tls-san']

/** Normalizes the spelling and order of a flag's values, so that two lists with the same effect are equal. */
export const canonicalFlagValues = (flag: string, values: readonly string[]): readonly string[] => {
  if (flag === 'write-kubeconfig-mode') return values.map((mode) => mode.replace(/^0+/, ''))
  // Order matters only among arguments of the same name.
  if (flag.endsWith('-arg'))
    return [...Map.groupBy(values, argName)]
      .toSorted(([a], [b]) => (a < b ? -1 : 1))
      .flatMap(([, args]) => args)
  if (!UNORDERED_FLAGS.includes(flag)) return values
  // `key` is `key=` as a label, and `key:Effect` is `key=:Effect` as a taint.
  const isLabelOrTaint = flag === 'node-label' || flag === 'node-taint'
  const normalized = isLabelOrTaint ? values.map((mark) => mark.replace(/^([^=:]+)(?=:|$)/, '$1=')) : values
  return [...new Set(normalized)].toSorted()
}

const serverSettings = (flags: K3sFlagValues, name: string, ips: readonly string[]): K3sFlagValues => {
  const { 'node-external-ip': external = [], 'tls-san': sans = [], 'etcd-arg': etcd = [] } = flags
  const timing = etcdArgs(K3S_ETCD_TIMING).filter((arg) => !etcd.map(argName).includes(argName(arg)))
  const implied = ['localhost', '127.0.0.1', '::1', name, ...ips, ...external]
  return {
    ...defaultCidrFlags(String(ips[0])),
    'advertise-address': [...external, ...ips].slice(0, 1),
    ...flags,
    'etcd-arg': [...etcd, ...timing],
    'tls-san': sans.filter((san) => !implied.includes(san)),
  }
}

/**
 * The settings that take effect when k3s starts with these flags: with its defaults and the values that it
 * derives, in canonical form. A switch that is off is left out, like a flag that isn't set.
 */
export const effectiveK3sSettings = (flags: K3sFlagValues, host: K3sHostDefaults): K3sFlagValues => {
  const ips = flags['node-ip'] ?? host.ips
  const all: K3sFlagValues = {
    ...DEFAULTS,
    'flannel-iface': host.iface === null ? [] : [host.iface],
    'node-name': [host.name],
    'node-ip': ips,
    ...(host.role === 'server' ? serverSettings(flags, host.name, ips) : flags),
  }
  const isSet = ([flag, values]: readonly [string, readonly string[]]): boolean =>
    values.length > 0 && (values.join() !== 'false' || DEFAULTS[flag] !== undefined)
  return Object.fromEntries(
    Object.entries(all)
      .filter(isSet)
      .map(([flag, values]) => [flag, canonicalFlagValues(flag, values)]),
  )
}
