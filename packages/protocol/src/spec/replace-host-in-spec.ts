import { isSameJson } from '../base/json.ts'
import type { ClusterSpec } from '../resources/cluster-spec.ts'
import type { K3sConfig } from '../k3s/config.ts'
import { itemsOf, optionNameOf, parseSetting, settingNameOf } from './options/option-names.ts'

const replaceInRoles = (spec: ClusterSpec, name: string, replacement: string | undefined): ClusterSpec => {
  const substitute = (names: readonly string[]): string[] =>
    names.map((one) => (one === name && replacement !== undefined ? replacement : one))
  const { agents, ...rest } = spec
  const { names } = rest.servers
  const servers = names === undefined ? rest.servers : { ...rest.servers, names: substitute(names) }
  if (agents?.names === undefined) return { ...spec, servers }
  const { names: named, ...others } = agents
  const left = substitute(named).filter((one) => one !== name)
  if (left.length > 0) return { ...rest, servers, agents: { ...others, names: left } }
  return others.select === undefined ? { ...rest, servers } : { ...rest, servers, agents: others }
}

/** The replacement gets the files of the old host. An entry that is left without hosts is dropped. */
const replaceInFiles = (spec: ClusterSpec, name: string, replacement: string | undefined): ClusterSpec => {
  if (spec.files === undefined) return spec
  const files = spec.files.flatMap((file) => {
    if (!Array.isArray(file.hosts)) return [file]
    const hosts = [...new Set(file.hosts.flatMap((one) => (one === name ? (replacement ?? []) : one)))]
    return hosts.length === 0 ? [] : [{ ...file, hosts }]
  })
  return { ...spec, files }
}

/** Returns the spec with one named host replaced by another. An agent may be removed without a replacement. */
export const replaceHostInSpec = (
  spec: ClusterSpec,
  name: string,
  replacement: string | undefined,
): ClusterSpec => replaceInFiles(replaceInRoles(spec, name, replacement), name, replacement)

/** Settings whose value names one machine. */
const OF_ONE_MACHINE =
  /^(?:node-(?:external-ip|external-dns|internal-dns)|advertise-address|kubelet-arg:provider-id)=|^(?:[\w-]+:)?(?:node-ip|address|[\w-]*bind-address)=(?!0\.0\.0\.0|127\.|\[?::)/

const portableOptions = (options: K3sConfig): K3sConfig =>
  Object.fromEntries(
    Object.entries(options).flatMap(([key, value]) => {
      const items = itemsOf(value)
      const portable = items.filter((item) => {
        const setting = parseSetting(optionNameOf(key), item)
        return !OF_ONE_MACHINE.test(`${settingNameOf(setting)}=${setting.value}`)
      })
      if (portable.length === items.length) return [[key, value]]
      return portable.length === 0 ? [] : [[key, portable]]
    }),
  )

/**
 * Copies the old host's entry under `nodes` to its replacement, except for addresses and names. Settings that
 * the replacement already has take precedence.
 */
export const moveHostSettings = (
  spec: ClusterSpec,
  name: string,
  replacement: string | undefined,
): ClusterSpec => {
  const { [name]: old, ...others } = spec.nodes ?? {}
  if (old === undefined || replacement === undefined || replacement === name) return spec
  const { address: _address, interface: _interface, nodeName: _nodeName, options = {}, ...portable } = old
  const own = others[replacement] ?? {}
  const merged = { ...portableOptions(options), ...own.options }
  const entry = { ...portable, ...own, ...(Object.keys(merged).length === 0 ? {} : { options: merged }) }
  return { ...spec, nodes: Object.keys(entry).length === 0 ? others : { ...others, [replacement]: entry } }
}

/** A count beside names is optional, so it follows them only in a spec that states one. */
export const countBesideNames = ({ servers }: ClusterSpec, names: readonly string[]): number =>
  servers.count === 1 ? 1 : names.length

/** Returns the spec with one server fewer. */
export const withoutServer = (spec: ClusterSpec, name: string): ClusterSpec => {
  const names = spec.servers.names?.filter((one) => one !== name)
  const count = names?.length ?? spec.servers.count - 1
  const accept = count % 2 === 0 ? { accept: { even: `${name} was lost`, ...spec.servers.accept } } : {}
  const servers = {
    ...spec.servers,
    ...(names === undefined ? { count } : { names, count: countBesideNames(spec, names) }),
    ...accept,
  }
  // A single server defaults to SQLite.
  return { ...spec, servers, ...(count === 1 ? { datastore: 'etcd' } : {}) }
}

export type RoleChange = {
  /** The cluster's servers, for a spec that doesn't name them. */
  readonly servers?: readonly string[]
  readonly toServers?: readonly string[]
  readonly toAgents?: readonly string[]
  readonly removed?: readonly string[]
}

const withServerNames = (spec: ClusterSpec, names: string[]): ClusterSpec => {
  const { select: _select, spread: _spread, ...settings } = spec.servers
  const servers = { ...settings, names, count: countBesideNames(spec, names) }
  // A single server defaults to SQLite, and several can't use it.
  const mustSayEtcd = names.length === 1 || spec.datastore === 'sqlite'
  return { ...spec, servers, ...(mustSayEtcd && { datastore: 'etcd' }) }
}

const withoutSettingsOf = (spec: ClusterSpec, name: string): ClusterSpec => {
  const { nodes: { [name]: _own, ...others } = {}, ...rest } = replaceInFiles(spec, name, undefined)
  return Object.keys(others).length === 0 ? rest : { ...rest, nodes: others }
}

/** Returns the spec with these hosts in their new roles. Doing so again changes nothing. */
export const withRoles = (
  spec: ClusterSpec,
  { servers = [], toServers = [], toAgents = [], removed = [] }: RoleChange,
): ClusterSpec => {
  const before = spec.servers.names ?? servers
  const names = [...new Set([...before, ...toServers]).difference(new Set([...toAgents, ...removed]))]
  const agents = [...new Set([...(spec.agents?.names ?? []), ...toAgents])]
  const listed = toAgents.length === 0 ? spec : { ...spec, agents: { ...spec.agents, names: agents } }
  const moved = [...toServers, ...removed].reduce(
    (rest, name) => replaceInRoles(rest, name, undefined),
    listed,
  )
  const cleaned = removed.reduce(withoutSettingsOf, moved)
  return isSameJson(names, before) ? cleaned : withServerNames(cleaned, names)
}
