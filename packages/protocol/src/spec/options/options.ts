import type { ConfigValue, K3sConfig } from '../../k3s/config.ts'
import { parseK3sVersion } from '../../k3s/version.ts'
import type { ClusterSpec } from '../../resources/cluster-spec.ts'
import type { Role } from '../../view.ts'
import type { K3sOption, K3sOptionTable } from './option.ts'
import { componentsReplacedByAddons } from '../known-addons.ts'
import { OPTIONS_V1_36 } from './options-v1-36.ts'

/** The newest k3s minor version that the option table was checked against. */
export const NEWEST_KNOWN_K3S_MINOR = 'v1.36'

/** True for a k3s version newer than the option table. */
export const isNewerThanKnown = (version: string): boolean =>
  parseK3sVersion(version)[1] > parseK3sVersion(`${NEWEST_KNOWN_K3S_MINOR}.0+k3s0`)[1]

/**
 * Returns the option table for a k3s version. One table serves all supported versions, because v1.32.4 and
 * v1.36 differ only in `etcd-s3-*`.
 */
export const optionTable = (_version: string): K3sOptionTable => OPTIONS_V1_36

/** Looks up a k3s option, or returns undefined if it isn't in the table. */
export const findOption = (name: string, version: string): K3sOption | undefined => {
  const table = optionTable(version)
  return Object.hasOwn(table, name) ? table[name] : undefined
}

export const appliesToRole = (option: K3sOption, role: Role): boolean =>
  option.on === 'both' || option.on === role

/** A list may be written as a single value, and a file mode as a number. */
const normalizeValue = (option: K3sOption, value: ConfigValue): ConfigValue => {
  if (option.type === 'list' && !Array.isArray(value)) return [String(value)]
  return option.type === 'string' ? String(value) : value
}

/**
 * Returns the spec's k3s options for a role, with the role's own overriding the common ones. Components that
 * an add-on replaces are disabled.
 */
export const k3sOptionsFor = (spec: ClusterSpec, role: Role): K3sConfig => {
  const own = role === 'server' ? spec.serverOptions : spec.agentOptions
  const { flannel } = spec.network
  const merged = { ...spec.options, ...own, ...(flannel === undefined ? {} : { 'flannel-backend': flannel }) }
  const entries = Object.entries(merged).flatMap(([name, value]) => {
    const option = findOption(name, spec.k3s.version)
    return option !== undefined && appliesToRole(option, role)
      ? [[name, normalizeValue(option, value)] as const]
      : []
  })
  const options: K3sConfig = Object.fromEntries(entries)
  const replaced = role === 'server' ? componentsReplacedByAddons(spec) : []
  if (replaced.length === 0) return options
  return { ...options, disable: [...new Set([options['disable'] ?? [], replaced].flat().map(String))] }
}

/** Returns the bundled k3s components that a cluster disables. */
export const disabledComponentsOf = (spec: ClusterSpec): readonly string[] =>
  [k3sOptionsFor(spec, 'server')['disable'] ?? []].flat().map(String)
