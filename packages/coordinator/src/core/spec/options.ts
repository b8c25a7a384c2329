import { type ClusterSpec, type ConfigValue, type K3sConfig, type Role, versionParts } from '@drover/protocol'
import type { Option, OptionTable } from './option.ts'
import { disabledBy } from './known-addons.ts'
import { OPTIONS_V1_36 } from './options-v1-36.ts'

/** The newest k3s minor version that the option table was checked against. */
export const NEWEST_KNOWN = 'v1.36'

/** True for a k3s version newer than the option table. */
export const isNewer = (version: string): boolean =>
  versionParts(version)[1] > versionParts(`${NEWEST_KNOWN}.0+k3s0`)[1]

/**
 * Returns the option table for a k3s version. One table serves all supported versions, because v1.32.4 and
 * v1.36 differ only in `etcd-s3-*`.
 */
export const optionTable = (_version: string): OptionTable => OPTIONS_V1_36

/** Looks up a k3s option, or returns undefined if it isn't in the table. */
export const findOption = (name: string, version: string): Option | undefined => {
  const table = optionTable(version)
  return Object.hasOwn(table, name) ? table[name] : undefined
}

/** True if k3s accepts the option in this role. */
export const isFor = (option: Option, role: Role): boolean => option.on === 'both' || option.on === role

/** A list may be written as a single value, and a file mode as a number. */
const normal = (option: Option, value: ConfigValue): ConfigValue => {
  if (option.type === 'list' && !Array.isArray(value)) return [String(value)]
  return option.type === 'string' ? String(value) : value
}

/**
 * Returns the spec's k3s options for a role, with the role's own overriding the common ones. Components that
 * an add-on replaces are disabled.
 */
export const optionsFor = (spec: ClusterSpec, role: Role): K3sConfig => {
  const own = role === 'server' ? spec.serverOptions : spec.agentOptions
  const { flannel } = spec.network
  const given = { ...spec.options, ...own, ...(flannel === undefined ? {} : { 'flannel-backend': flannel }) }
  const entries = Object.entries(given).flatMap(([name, value]) => {
    const option = findOption(name, spec.k3s.version)
    return option !== undefined && isFor(option, role) ? [[name, normal(option, value)] as const] : []
  })
  const options: K3sConfig = Object.fromEntries(entries)
  const replaced = role === 'server' ? disabledBy(spec) : []
  if (replaced.length === 0) return options
  return { ...options, disable: [...new Set([options['disable'] ?? [], replaced].flat().map(String))] }
}

/** Returns the bundled k3s components that a cluster disables. */
export const disabledIn = (spec: ClusterSpec): readonly string[] =>
  [optionsFor(spec, 'server')['disable'] ?? []].flat().map(String)
