import { addressMeant, admittedMeant, networkMeant } from './networks.ts'

type Reader = (value: unknown) => unknown

/** Accepts a release tag without its `v`, inside a URL, or in image tag form. */
const versionMeant: Reader = (value) => {
  if (typeof value !== 'string') return value
  const found = /(?:^|\/)v?(\d+\.\d+\.\d+)(?:\+|%2B|-|_| )k3s(\d+)$/i.exec(value.trim())
  return found === null ? value : `v${String(found[1])}+k3s${String(found[2])}`
}

const isText = (value: unknown): value is string | number =>
  typeof value === 'string' || typeof value === 'number'

const namesMeant: Reader = (value) => {
  if (typeof value === 'string' && !/^\d+$/.test(value)) return { names: value }
  return Array.isArray(value) && value.length > 0 && value.every(isText)
    ? { names: value.map(String) }
    : value
}

/** Accepts `servers: node-1`, `servers: [node-1, node-2]` and `servers: 3`. */
const hostsMeant: Reader = (value) => {
  if (typeof value === 'number' || (typeof value === 'string' && /^\d+$/.test(value)))
    return { count: Number(value) }
  return namesMeant(value)
}

/** Splits a text at commas and trims each part. */
export const splitAtCommas = (text: string): string[] => text.split(',').map((word) => word.trim())

/** Accepts labels as `role=server,site=a`, the form that kubectl and `drover install-line` take. */
const labelsMeant: Reader = (value) => {
  const words = (Array.isArray(value) ? value : [value]).flatMap((word: unknown) =>
    typeof word === 'string' ? splitAtCommas(word) : [null],
  )
  const pairs = words.map((word) => /^([^=\s]+)\s*==?\s*([^=\s]*)$/.exec(word ?? ''))
  return pairs.every((pair) => pair !== null)
    ? Object.fromEntries(pairs.map(([, key = '', text = '']) => [key, text]))
    : value
}

/** Accepts a taint as `key=value:NoSchedule`, the form that kubectl takes. */
const taintMeant: Reader = (value) => {
  const found = typeof value === 'string' ? /^([^=:\s]+)(?:=([^=:\s]*))?:(\w+)$/.exec(value) : null
  if (found === null) return value
  const [, key, text = '', effect] = found
  return { key, ...(text === '' ? {} : { value: text }), effect }
}

const SWITCH: Readonly<Record<string, boolean>> = {
  true: true,
  yes: true,
  on: true,
  false: false,
  no: false,
  off: false,
}

/** Accepts `yes`, `no`, `on` and `off` for a boolean field. YAML 1.2 reads them as strings. */
export const switchMeant: Reader = (value) => {
  const word = typeof value === 'string' ? value.toLowerCase() : ''
  return Object.hasOwn(SWITCH, word) ? SWITCH[word] : value
}

const snapshotsMeant: Reader = (value) => {
  const meant = switchMeant(value)
  return meant === true ? {} : meant
}

/** The shorthand normalizer of each field, by path. `*` stands for any key or list index. */
const READERS: Readonly<Record<string, Reader>> = {
  k3s: (value) => (typeof value === 'string' && /^[\w.+%-]+$/.test(value) ? { version: value } : value),
  'k3s.version': versionMeant,
  servers: hostsMeant,
  agents: namesMeant,
  'servers.select': labelsMeant,
  'servers.labels': labelsMeant,
  'servers.taints.*': taintMeant,
  'agents.select': labelsMeant,
  'agents.labels': labelsMeant,
  'agents.taints.*': taintMeant,
  snapshots: snapshotsMeant,
  vip: (value) => (typeof value === 'string' ? { address: value } : value),
  'vip.address': addressMeant,
  'network.node': networkMeant,
  'network.external': networkMeant,
  'network.pods': networkMeant,
  'network.services': networkMeant,
  'firewall.admins.*': admittedMeant,
  'addons.*': (value) => (typeof value === 'string' ? { name: value } : value),
}

/** Expands a field's shorthand form, and returns any other value unchanged. */
export const shorthandMeant = (path: string, value: unknown): unknown =>
  Object.hasOwn(READERS, path) ? READERS[path]?.(value) : value
