import type { ConfigValue, Role } from '@drover/protocol'
import { appliesToRole, findOption, type K3sOption } from '@drover/protocol/spec'
import { commonValueOf, type HostSettings, type SpecField } from './adoptable-host.ts'
import { canonicalFlagValues } from './effective-settings.ts'

const ROLES = ['server', 'agent'] as const

/** Options and component arguments that are always specific to one machine, whatever their value is. */
const HOST_OPTIONS = /^(?:advertise-address|node-(?:external-ip|external-dns|internal-dns))$/
const HOST_ARGUMENTS = /^(?:provider-id|hostname-override)=/

const namesHost = ({ ips, flags, name }: HostSettings, value: string): boolean => {
  const own = [...ips, ...(flags['node-external-ip'] ?? [])]
  const words = [...(value.match(/[\d.]+/g) ?? []), ...(value.match(/[\da-f:]+/gi) ?? [])]
  return (
    words.some((word) => own.includes(word)) || value.includes(`//${name}:`) || HOST_ARGUMENTS.test(value)
  )
}

/**
 * The values of a flag that all these hosts have and that another host could use. A value with a host's
 * address counts only if a second host has it too, as with a registry that runs on one of them.
 */
const sharedValuesOf = (hosts: readonly HostSettings[], flag: string): readonly string[] => {
  if (HOST_OPTIONS.test(flag)) return []
  return (hosts[0]?.flags[flag] ?? []).filter(
    (value) =>
      hosts.every(({ flags }) => flags[flag]?.includes(value)) &&
      !hosts.every((host) => namesHost(host, value)),
  )
}

const toConfigValue = (type: K3sOption['type'] | undefined, values: readonly string[]): ConfigValue => {
  const text = values.join()
  if (type === 'list' || values.length > 1) return [...values]
  if (type === 'int' && /^-?\d{1,15}$/.test(text)) return Number(text)
  return type !== 'string' && /^(?:true|false)$/.test(text) ? text === 'true' : text
}

const fieldsOfOption = (
  hosts: readonly HostSettings[],
  flag: string,
  version: string,
): readonly SpecField[] => {
  const option = findOption(flag, version)
  const canonical = (values: readonly string[]): string => canonicalFlagValues(flag, values).join('\n')
  const field = (path: readonly string[], values: readonly string[]): readonly SpecField[] =>
    values.length === 0 ? [] : [[[...path, flag], toConfigValue(option?.type, values)]]
  const ofRole = (role: Role): readonly HostSettings[] => hosts.filter((host) => host.role === role)
  const shared = {
    server: sharedValuesOf(ofRole('server'), flag),
    agent: sharedValuesOf(ofRole('agent'), flag),
  }
  const roles = ROLES.filter(
    (role) => option !== undefined && appliesToRole(option, role) && ofRole(role).length > 0,
  )
  const [first = 'server'] = roles
  const isForAll = commonValueOf(roles.map((role) => canonical(shared[role]))) !== undefined
  return [
    ...(isForAll
      ? field(['options'], shared[first])
      : ROLES.flatMap((role) => field([`${role}Options`], shared[role]))),
    ...hosts.flatMap(({ name, role, flags: { [flag]: own = [] } }) =>
      canonical(own) === canonical(shared[role]) ? [] : field(['nodes', name, 'options'], own),
    ),
  ]
}

/**
 * Places each flag under `options`, `serverOptions` or `agentOptions` as far as the hosts agree on its value.
 * A host with a different value gets its complete value under `nodes`, which overrides those three fields.
 */
export const optionFieldsOf = (hosts: readonly HostSettings[], version: string): readonly SpecField[] =>
  [...new Set(hosts.flatMap(({ flags }) => Object.keys(flags)))]
    .toSorted()
    .flatMap((flag) => fieldsOfOption(hosts, flag, version))

const labelsOf = (values: readonly string[]): unknown =>
  Object.fromEntries(values.map((item) => [item.replace(/=.*/s, ''), item.replace(/^[^=]*=?/, '')]))

const taintsOf = (values: readonly string[]): unknown =>
  values.map((item) => {
    const [, key = '', value = '', effect = ''] = /^([^=:]+)(?:=([^:]*))?:(.+)$/.exec(item) ?? []
    return { key, ...(value === '' ? {} : { value }), effect }
  })

/** Places the labels and taints that all hosts of a role have under that role, and the others under `nodes`. */
export const labelAndTaintFieldsOf = (hosts: readonly HostSettings[]): readonly SpecField[] =>
  ROLES.flatMap((role) =>
    (
      [
        ['node-label', 'labels', labelsOf],
        ['node-taint', 'taints', taintsOf],
      ] as const
    ).flatMap(([flag, key, convert]) => {
      const group = hosts.filter((host) => host.role === role)
      const shared = sharedValuesOf(group, flag)
      const field = (path: readonly string[], values: readonly string[]): readonly SpecField[] =>
        values.length === 0 ? [] : [[[...path, key], convert([...new Set(values)])]]
      return [
        ...field([`${role}s`], shared),
        ...group.flatMap(({ name, flags: { [flag]: own = [] } }) =>
          field(
            ['nodes', name],
            own.filter((item) => !shared.includes(item)),
          ),
        ),
      ]
    }),
  )
