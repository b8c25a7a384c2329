import { parseAddress, parseCidr, splitCommaList } from '../../net/cidr.ts'
import { mergeCidrs } from '../../net/merge-cidrs.ts'

/** Returns the prefix length of a netmask such as 255.255.255.0, or null if it isn't one. */
const prefixLengthOf = (mask: string): number | null => {
  const address = parseAddress(mask)
  if (address?.family !== 4) return null
  const bits = address.value.toString(2).padStart(32, '0')
  return /^1+0*$/.test(bits) ? bits.lastIndexOf('1') + 1 : null
}

/** Replaces a netmask in the text with its prefix length. */
const withPrefixLength = (text: string): string => {
  const [address = '', mask = '', ...more] = text.trim().split(/\s*\/\s*|\s+/)
  const bits = more.length === 0 ? (prefixLengthOf(mask) ?? mask) : ''
  return `${address}/${String(bits)}`
}

/** Normalizes forms such as `10.0.0.11/24` and `10.0.0.0/255.255.255.0` to the network's CIDR. */
const normalizeNetwork = (value: unknown): unknown => {
  if (typeof value !== 'string') return value
  const text = withPrefixLength(value)
  const cidr = parseCidr(text)
  if (cidr === null) return value
  return cidr.base === cidr.address ? text : (mergeCidrs([text])[0] ?? value)
}

/**
 * Normalizes an admin network, turning a single address into a /32 or /128. A CIDR with host bits is
 * ambiguous, so those bits are kept.
 */
const normalizeAdminNetwork = (value: unknown): unknown => {
  if (typeof value !== 'string') return value
  const address = parseAddress(value.trim())
  if (address !== null) return `${value.trim()}/${address.family === 4 ? '32' : '128'}`
  const text = withPrefixLength(value)
  return parseCidr(text) === null ? value : text
}

/** Strips the prefix length from an address such as `192.168.20.225/24`. */
const normalizeAddress = (value: unknown): unknown => {
  const cidr = typeof value === 'string' ? parseCidr(value.trim()) : null
  return cidr === null || typeof value !== 'string' ? value : value.trim().replace(/\/.*$/, '')
}

/** Accepts a list, or spaces after the comma, where k3s writes one value of each IP family with a comma. */
const asCommaList =
  (normalize: (item: string) => unknown) =>
  (value: unknown): unknown => {
    const items: readonly unknown[] = [value].flat()
    if (items.length === 0 || !items.every((item) => typeof item === 'string')) return value
    return items.flatMap(splitCommaList).map(normalize).join(',')
  }

const normalizeNetworks = asCommaList(normalizeNetwork)

const normalizeAddresses = asCommaList(normalizeAddress)

type Normalizer = (value: unknown) => unknown

/** Accepts a release tag without its `v`, inside a URL, or in image tag form. */
const normalizeVersion: Normalizer = (value) => {
  if (typeof value !== 'string') return value
  const found = /(?:^|\/)v?(\d+\.\d+\.\d+)(?:\+|%2B|-|_| )k3s(\d+)$/i.exec(value.trim())
  return found === null ? value : `v${String(found[1])}+k3s${String(found[2])}`
}

const isText = (value: unknown): value is string | number =>
  typeof value === 'string' || typeof value === 'number'

const normalizeNames: Normalizer = (value) => {
  if (typeof value === 'string' && !/^\d+$/.test(value)) return { names: value }
  return Array.isArray(value) && value.length > 0 && value.every(isText)
    ? { names: value.map(String) }
    : value
}

/** Accepts `servers: node-1`, `servers: [node-1, node-2]` and `servers: 3`. */
const normalizeHosts: Normalizer = (value) => {
  if (typeof value === 'number' || (typeof value === 'string' && /^\d+$/.test(value)))
    return { count: Number(value) }
  return normalizeNames(value)
}

export const splitAtCommas = (text: string): string[] => text.split(',').map((word) => word.trim())

/** Accepts labels as `role=server,site=a`, the form that kubectl and `drover join-command` take. */
const normalizeLabels: Normalizer = (value) => {
  const words = (Array.isArray(value) ? value : [value]).flatMap((word: unknown) =>
    typeof word === 'string' ? splitAtCommas(word) : [null],
  )
  const pairs = words.map((word) => /^([^=\s]+)\s*==?\s*([^=\s]*)$/.exec(word ?? ''))
  return pairs.every((pair) => pair !== null)
    ? Object.fromEntries(pairs.map(([, key = '', text = '']) => [key, text]))
    : value
}

/** Accepts a taint as `key=value:NoSchedule`, the form that kubectl takes. */
const normalizeTaint: Normalizer = (value) => {
  const found = typeof value === 'string' ? /^([^=:\s]+)(?:=([^=:\s]*))?:(\w+)$/.exec(value) : null
  if (found === null) return value
  const [, key, text = '', effect] = found
  return { key, ...(text === '' ? {} : { value: text }), effect }
}

const BOOLEANS: Readonly<Record<string, boolean>> = {
  true: true,
  yes: true,
  on: true,
  false: false,
  no: false,
  off: false,
}

/** Accepts `yes`, `no`, `on` and `off` for a boolean field. YAML 1.2 reads them as strings. */
export const normalizeBoolean: Normalizer = (value) => {
  const word = typeof value === 'string' ? value.toLowerCase() : ''
  return Object.hasOwn(BOOLEANS, word) ? BOOLEANS[word] : value
}

const normalizeOptionalFeature: Normalizer = (value) => {
  const normalized = normalizeBoolean(value)
  return normalized === true ? {} : normalized
}

/** Accepts `shop` for a namespace, and `shop/data` for one claim. */
const normalizeClaimSelector: Normalizer = (value) => {
  const [, namespace, name] =
    (typeof value === 'string' ? /^([^/=]+)(?:\/([^/=]+))?$/.exec(value) : null) ?? []
  return namespace === undefined ? value : { namespace, ...(name === undefined ? {} : { name }) }
}

/** Accepts a boolean for a list of claims. An empty selector matches every claim. */
const normalizeClaimList: Normalizer = (value) => {
  const normalized = normalizeBoolean(value)
  if (typeof normalized !== 'boolean') return value
  return normalized ? [{}] : []
}

/** The shorthand normalizer of each field, by path. `*` stands for any key or list index. */
const NORMALIZERS: Readonly<Record<string, Normalizer>> = {
  k3s: (value) => (typeof value === 'string' && /^[\w.+%-]+$/.test(value) ? { version: value } : value),
  'k3s.version': normalizeVersion,
  servers: normalizeHosts,
  agents: normalizeNames,
  'servers.select': normalizeLabels,
  'servers.labels': normalizeLabels,
  'servers.taints.*': normalizeTaint,
  'agents.select': normalizeLabels,
  'agents.labels': normalizeLabels,
  'agents.taints.*': normalizeTaint,
  snapshots: normalizeOptionalFeature,
  drills: normalizeOptionalFeature,
  firewall: normalizeOptionalFeature,
  shutdownGraceSeconds: normalizeBoolean,
  applicationHealth: normalizeOptionalFeature,
  volumeBackups: normalizeOptionalFeature,
  'volumeBackups.include.*': normalizeClaimSelector,
  'volumeBackups.exclude.*': normalizeClaimSelector,
  'volumeBackups.shared': normalizeClaimList,
  'volumeBackups.shared.*': normalizeClaimSelector,
  'volumeBackups.shared.*.labels': normalizeLabels,
  'volumeBackups.include.*.labels': normalizeLabels,
  'volumeBackups.exclude.*.labels': normalizeLabels,
  'volumeBackups.claims.*.labels': normalizeLabels,
  'upgrade.autoPatch': normalizeOptionalFeature,
  vip: (value) => (typeof value === 'string' ? { address: value } : value),
  'vip.address': normalizeAddress,
  'network.node': normalizeNetworks,
  'network.external': normalizeNetwork,
  'network.pods': normalizeNetworks,
  'network.services': normalizeNetworks,
  'nodes.*.address': normalizeAddresses,
  'firewall.admins.*': normalizeAdminNetwork,
  'addons.*': (value) => (typeof value === 'string' ? { name: value } : value),
}

/** Expands a field's shorthand form, and returns any other value unchanged. */
export const expandShorthand = (path: string, value: unknown): unknown => {
  const field = path.replace(/^nodes\.[^.]+/, 'nodes.*')
  return Object.hasOwn(NORMALIZERS, field) ? NORMALIZERS[field]?.(value) : value
}
