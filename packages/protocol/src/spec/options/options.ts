import type { ConfigValue, K3sConfig } from '../../k3s/config.ts'
import { firstReleaseWith } from '../../systems/features.ts'
import type { ClusterSpec } from '../../resources/cluster-spec.ts'
import type { Role } from '../../base/ids.ts'
import type { K3sOption, K3sOptionTable } from './option.ts'
import { componentsReplacedByAddons } from '../known-addons.ts'
import { isAppendingKey, itemsOf, optionNameOf } from './option-names.ts'
import { K3S_OPTIONS } from './option-table.ts'

/**
 * Returns the option table for a k3s version. One table serves all supported versions, because they differ
 * only in a few added options.
 */
export const optionTable = (_version: string): K3sOptionTable => K3S_OPTIONS

/** Looks up a k3s option, or returns undefined if it isn't in the table. */
export const findOption = (name: string, version: string): K3sOption | undefined => {
  const table = optionTable(version)
  return Object.hasOwn(table, name) ? table[name] : undefined
}

export const appliesToRole = (option: K3sOption, role: Role): boolean =>
  option.on === 'both' || option.on === role

/** One place in a spec that holds k3s options. `host` is set for those of one host. */
export type OptionSection = {
  readonly path: readonly string[]
  readonly options: K3sConfig
  /** The role that the options are for, or null if the spec doesn't say. */
  readonly role: Role | null
  readonly host?: string
}

const namedRoleOf = ({ servers, agents }: ClusterSpec, host: string): Role | null => {
  if (servers.names?.includes(host) === true) return 'server'
  return agents?.names?.includes(host) === true ? 'agent' : null
}

export const optionSectionsOf = (spec: ClusterSpec): readonly OptionSection[] => [
  { path: ['options'], options: spec.options, role: null },
  { path: ['serverOptions'], options: spec.serverOptions, role: 'server' },
  { path: ['agentOptions'], options: spec.agentOptions, role: 'agent' },
  ...Object.entries(spec.nodes ?? {}).flatMap(([host, { options }]) =>
    options === undefined
      ? []
      : [{ path: ['nodes', host, 'options'], options, role: namedRoleOf(spec, host), host }],
  ),
]

/** A list may be written as a single value, and a file mode as a number. */
const normalizeValue = (name: string, option: K3sOption | undefined, value: ConfigValue): ConfigValue => {
  if (name === 'write-kubeconfig-mode') return String(value).padStart(4, '0')
  if (option?.type === 'list') return itemsOf(value).flatMap((item) => splitItem(option, item))
  return option?.type === 'string' ? String(value) : value
}

/** k3s splits the items of a list at commas, unless they are a component's arguments. */
export const splitItem = ({ component }: K3sOption, item: string): readonly string[] =>
  component === undefined ? item.split(',').map((word) => word.trim()) : [item]

type Layer = { readonly options: K3sConfig; readonly isCommon?: true }

/**
 * Applies one section's options over the earlier ones. A k3s agent fails to start with an unknown option, so
 * unknown options from the common section aren't given to agents.
 */
const overlay = (base: K3sConfig, { options, isCommon }: Layer, role: Role): K3sConfig => {
  if (Object.keys(options).length === 0) return base
  const merged = new Map(Object.entries(base))
  const entries = Object.entries(options).toSorted(
    ([a], [b]) => Number(isAppendingKey(a)) - Number(isAppendingKey(b)),
  )
  for (const [key, written] of entries) {
    const name = optionNameOf(key)
    const option = findOption(name, '')
    if (option === undefined ? isCommon === true && role === 'agent' : !appliesToRole(option, role)) continue
    const value = normalizeValue(name, option, written)
    merged.set(name, isAppendingKey(key) ? [...itemsOf(merged.get(name)), ...itemsOf(value)] : value)
  }
  // Drop empty argument lists, because k3s would turn an empty list into one argument without a name.
  return Object.fromEntries(
    [...merged].filter(([name, value]) => !name.endsWith('-arg') || itemsOf(value).length > 0),
  )
}

/** Drover turns k3s's own snapshots off, unless the spec configures them. */
const withK3sSnapshots = (options: K3sConfig): K3sConfig =>
  options['etcd-s3'] === true || Object.keys(options).some((name) => name.startsWith('etcd-snapshot-'))
    ? { 'etcd-disable-snapshots': false, ...options }
    : options

/**
 * Returns the spec's k3s options for a role, or for one host of that role. A host's options override its
 * role's, which override the common ones; `key+` adds to a list instead. Components that an add-on replaces
 * are disabled.
 */
export const k3sOptionsFor = (spec: ClusterSpec, role: Role, hostName?: string): K3sConfig => {
  const own = hostName === undefined ? undefined : spec.nodes?.[hostName]?.options
  const known = OPTIONS_CACHE.getOrInsertComputed(spec, () => ({}))
  if (own === undefined) return (known[role] ??= mergeOptions(spec, role, {}))
  return mergeOptions(spec, role, own)
}

/** A role's options are read for each host and each claim, many times a round. */
const OPTIONS_CACHE = new WeakMap<ClusterSpec, Partial<Record<Role, K3sConfig>>>()

const mergeOptions = (spec: ClusterSpec, role: Role, own: K3sConfig): K3sConfig => {
  const { flannel } = spec.network
  const layers: readonly Layer[] = [
    { options: spec.options, isCommon: true },
    { options: role === 'server' ? spec.serverOptions : spec.agentOptions },
    { options: flannel === undefined ? {} : { 'flannel-backend': flannel } },
    { options: own },
  ]
  const options = withK3sSnapshots(layers.reduce((base, layer) => overlay(base, layer, role), {}))
  const replaced = role === 'server' ? componentsReplacedByAddons(spec) : []
  if (replaced.length === 0) return options
  return { ...options, disable: [...new Set([...itemsOf(options['disable']), ...replaced])] }
}

/** Returns the bundled k3s components that a cluster disables. */
export const disabledComponentsOf = (spec: ClusterSpec): readonly string[] =>
  itemsOf(k3sOptionsFor(spec, 'server')['disable'])

/** Returns the Helm charts that the spec's k3s brings, without those in `disable`. */
export const packagedChartsOf = (spec: ClusterSpec): readonly string[] => {
  const disabled = disabledComponentsOf(spec).flatMap((item) => item.split(','))
  return ['traefik', 'gateway-api-crd'].filter(
    (chart) => !disabled.includes(chart) && firstReleaseWith(`chart ${chart}`, spec.k3s.version) === null,
  )
}

/** Server options that k3s agents fetch from a server, only at startup. */
const INHERITED_OPTIONS = [
  'disable-cloud-controller',
  'disable-kube-proxy',
  'disable-network-policy',
  'egress-selector-mode',
  'embedded-registry',
  'flannel-backend',
  'flannel-external-ip',
  'flannel-ipv6-masq',
  'service-node-port-range',
  'supervisor-metrics',
  'system-default-registry',
] as const

/** True if both specs have the same inherited options, so agents don't need a restart. */
export const haveSameInheritedOptions = (one: ClusterSpec, other: ClusterSpec): boolean => {
  const hosts = Object.keys({ ...one.nodes, ...other.nodes }).filter(
    (host) => (one.nodes?.[host]?.options ?? other.nodes?.[host]?.options) !== undefined,
  )
  // An agent may fetch these options from any server, so per-host server options are compared too.
  return [undefined, ...hosts].every((host) => {
    const a = k3sOptionsFor(one, 'server', host)
    const b = k3sOptionsFor(other, 'server', host)
    return INHERITED_OPTIONS.every((name) => JSON.stringify(a[name]) === JSON.stringify(b[name]))
  })
}
