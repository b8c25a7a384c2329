import { type Document, isMap, isNode, isScalar, isSeq, parseDocument } from 'yaml'

export type Role = 'servers' | 'agents'
/** The host names that a spec lists for each role. */
export type NamedHosts = Readonly<Record<Role, readonly string[]>>

/** The failsafe schema keeps every scalar as it was typed, so the version 1.30 doesn't become 1.3. */
const parse = (text: string): Document | null => {
  const doc = parseDocument(text, { schema: 'failsafe' })
  return doc.errors.length === 0 && isMap(doc.contents) ? doc : null
}

/**
 * A spec whose k3s version was replaced. `isPinned` is true if the spec still has hashes that belong to the
 * previous release.
 */
type UpgradedSpec = { readonly text: string; readonly previous: string; readonly isPinned: boolean }

/** Replaces `k3s.version` and no other character. Returns null if the text has no such field. */
export const withK3sVersion = (text: string, version: string): UpgradedSpec | null => {
  const k3s: unknown = parse(text)?.get('k3s', true)
  const node: unknown = isMap(k3s) ? k3s.get('version', true) : k3s
  if (!isScalar(node) || !node.range) return null
  const [from, to] = node.range
  // The range includes the quotes, or the line break at the end of a block scalar.
  const [, quote = '', end = ''] = /^(["']?)[^]*?(\s*)$/.exec(text.slice(from, to)) ?? []
  return {
    text: `${text.slice(0, from)}${quote}${version}${quote}${end}${text.slice(to)}`,
    previous: String(node.value).trim(),
    isPinned: isMap(k3s) && ['sha256', 'images'].some((key) => k3s.has(key)),
  }
}

/** Returns null for a group that selects its hosts by label or count. */
const namesIn = (group: unknown): readonly string[] | null => {
  if (isMap(group))
    return group.has('select') || group.has('count') ? null : namesIn(group.get('names', true))
  if (isSeq(group)) return group.items.map(String)
  const text = isScalar(group) ? String(group.value) : ''
  return /^\d+$/.test(text) ? null : text.split(/[\s,]+/).filter(Boolean)
}

/** Returns the hosts of a spec, or null if it isn't valid YAML or doesn't list them by name. */
export const readNamedHosts = (text: string): NamedHosts | null => {
  const doc = parse(text)
  const [servers, agents] = ['servers', 'agents'].map((role) => doc && namesIn(doc.get(role, true)))
  return servers && agents ? { servers, agents } : null
}

const setNames = (doc: Document, role: Role, names: readonly string[]): void => {
  const group: unknown = doc.get(role, true)
  const old: unknown = isMap(group) ? group.get('names', true) : group
  const list = doc.createNode(names, { flow: true })
  if (isNode(old)) Object.assign(list, { comment: old.comment, commentBefore: old.commentBefore })
  if (role === 'agents' && names.length === 0) doc.delete(role)
  else if (isMap(group)) group.set('names', list)
  else doc.set(role, doc.createNode({ names: list }))
}

/** Sets a host's role in a spec, or removes the host if `role` is null. Other fields and comments are kept. */
export const withHostRole = (text: string, host: string, role: Role | null): string => {
  const doc = parse(text)
  const hosts = readNamedHosts(text)
  if (doc === null || hosts === null) return text
  for (const one of ['servers', 'agents'] as const) {
    if (hosts[one].includes(host) === (one === role)) continue
    setNames(doc, one, one === role ? [...hosts[one], host] : hosts[one].filter((name) => name !== host))
  }
  return doc.toString({ lineWidth: 0, flowCollectionPadding: false })
}
