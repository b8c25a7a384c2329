import {
  normalizeAddress,
  normalizeAddresses,
  normalizeAdminNetwork,
  normalizeNetwork,
  normalizeNetworks,
} from './networks.ts'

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
