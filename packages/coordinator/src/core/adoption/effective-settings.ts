import {
  API_PORT,
  etcdArgs,
  etcdQuotaMb,
  type ExistingK3s,
  K3S_ETCD_TIMING,
  K3S_LAYOUT,
  type K3sConfig,
  mergeCidrs,
  type Role,
} from '@drover/protocol'
import { SECRET_OF_OPTION } from '@drover/protocol/files'
import { secretReference } from '@drover/protocol/secrets'
import { splitCommaList } from '@drover/protocol/spec'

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

/** k3s's defaults for the flags that have one, other than switches that are off. */
const DEFAULTS: K3sFlagValues = {
  'advertise-port': [String(API_PORT)],
  'cluster-domain': ['cluster.local'],
  'data-dir': [K3S_LAYOUT.data],
  'egress-selector-mode': ['agent'],
  'flannel-backend': ['vxlan'],
  'https-listen-port': [String(API_PORT)],
  'lb-server-port': ['6444'],
  'private-registry': ['/etc/rancher/k3s/registries.yaml'],
  'secrets-encryption-provider': ['aescbc'],
  'service-node-port-range': ['30000-32767'],
  'servicelb-namespace': ['kube-system'],
  snapshotter: ['overlayfs'],
  'supervisor-port': [String(API_PORT)],
  'tls-san-security': ['true'],
  'write-kubeconfig': [K3S_LAYOUT.kubeconfig],
  'write-kubeconfig-mode': ['600'],
}

/**
 * Flags that are neither compared nor written as options. The adoption step migrates tokens and config files
 * itself, `cluster-init` has no effect once a datastore exists, the node name already includes the
 * `with-node-id` suffix.
 */
export const UNCOMPARED_FLAGS = /^(?:config|(?:agent-)?token(?:-file)?|cluster-init|with-node-id)$/

/** The names that are in every certificate of k3s's API. */
export const LOOPBACK_NAMES: readonly string[] = ['localhost', '127.0.0.1', '::1']

/** The pod and service ranges that k3s uses by default, which depend on the family of the node's address. */
export const defaultCidrFlags = (ip: string): K3sFlagValues =>
  ip.includes(':')
    ? { 'cluster-cidr': ['fd00:42::/56'], 'service-cidr': ['fd00:43::/112'] }
    : { 'cluster-cidr': ['10.42.0.0/16'], 'service-cidr': ['10.43.0.0/16'] }

const COMMA_SEPARATED =
  /^(?:(?:cluster|service)-cidr|cluster-dns|disable|node-(?:(?:external-)?ip|label|taint)|tls-san)$/

const flagValuesOf = (flag: string, text: string): readonly string[] => {
  if (flag.endsWith('-arg')) return [text.replace(/^--?/, '')]
  return COMMA_SEPARATED.test(flag) ? splitCommaList(text) : [text]
}

/** Converts a config to the form in which a Drover agent reports flags. */
export const configToFlags = (config: K3sConfig): K3sFlagValues =>
  Object.fromEntries(
    Object.entries(config).map(([flag, value]) => [
      flag,
      [value].flat().flatMap((item) => flagValuesOf(flag, String(item))),
    ]),
  )

/**
 * The running flags, with a reference to a named secret for each S3 credential. k3s may also have those from
 * `AWS_` variables, which its Node doesn't show.
 */
export const flagsWithSecretReferences = ({ flags, secrets = [] }: ExistingK3s): K3sFlagValues => ({
  ...flags,
  ...Object.fromEntries(
    Object.entries(SECRET_OF_OPTION).flatMap(([flag, name]) =>
      flags[flag] !== undefined || secrets.includes(name) ? [[flag, [secretReference(name)]]] : [],
    ),
  ),
})

/** The internal addresses of a Node. */
export const nodeAddressesOf = ({ ip, secondIp }: ExistingK3s): readonly string[] =>
  secondIp === undefined ? [ip] : [ip, secondIp]

const argName = (arg: string): string => arg.replace(/[+-]?(?:=.*)?$/s, '')

const UNORDERED_FLAGS: readonly string[] = ['disable', 'node-label', 'node-taint', 'tls-san']

/** Normalizes the spelling and order of a flag's values, so that two lists with the same effect are equal. */
export const canonicalFlagValues = (flag: string, values: readonly string[]): readonly string[] => {
  if (flag === 'write-kubeconfig-mode') return values.map((mode) => mode.replace(/^0+/, ''))
  if (flag.endsWith('-cidr')) return values.map((range) => mergeCidrs([range])[0] ?? range)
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

/** True for a switch that is off, as it is by default. */
export const isUnsetSwitch = (flag: string, values: readonly string[]): boolean =>
  values.join() === 'false' && DEFAULTS[flag] === undefined

const ETCD_DEFAULTS = [
  ...etcdArgs(K3S_ETCD_TIMING),
  `quota-backend-bytes=${String(etcdQuotaMb({}) * 2 ** 20)}`,
]

const serverSettings = (flags: K3sFlagValues, name: string, ips: readonly string[]): K3sFlagValues => {
  const { 'node-external-ip': external = [], 'tls-san': sans = [], 'etcd-arg': etcd = [] } = flags
  const etcdDefaults = ETCD_DEFAULTS.filter((arg) => !etcd.map(argName).includes(argName(arg)))
  const implied = [...LOOPBACK_NAMES, name, ...ips, ...external]
  return {
    ...defaultCidrFlags(String(ips[0])),
    'advertise-address': [...external, ...ips].slice(0, 1),
    ...flags,
    'etcd-arg': [...etcd, ...etcdDefaults],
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
    values.length > 0 && !isUnsetSwitch(flag, values)
  return Object.fromEntries(
    Object.entries(all)
      .filter(isSet)
      .map(([flag, values]) => [flag, canonicalFlagValues(flag, values)]),
  )
}
