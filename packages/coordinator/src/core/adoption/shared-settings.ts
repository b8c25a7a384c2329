import { type ClusterSpec, ClusterSpecSchema, type ConfigValue } from '@drover/protocol'
import { checkLabels, checkOptions, type K3sOption, findOption, appliesToRole } from '@drover/protocol/spec'
import { canonicalFlagValues } from './effective-settings.ts'
import type { AdoptableHost } from './adoptable-host.ts'

type LabelsAndTaints = { readonly labels?: Record<string, string>; readonly taints?: readonly object[] }
type Options = Readonly<Record<string, ConfigValue>>

/** The host settings that a spec can express: for all hosts, for servers and for agents. */
export type SharedSettings = {
  readonly options: Options
  readonly serverOptions: Options
  readonly agentOptions: Options
  readonly servers: LabelsAndTaints
  readonly agents: LabelsAndTaints
}

const toConfigValue = ({ type }: K3sOption, values: readonly string[]): ConfigValue => {
  const [item = ''] = values
  if (type === 'list') return [...values]
  if (type === 'bool') return item === 'true'
  return type === 'int' ? Number(item) : item
}

const textOf = (flag: string, values: readonly string[] | null): string | null =>
  values === null ? null : canonicalFlagValues(flag, values).join('\n')

/**
 * Returns a flag's values if all these hosts have the same ones. Returns null if they differ or the flag
 * isn't set.
 */
const commonValuesOf = (hosts: readonly AdoptableHost[], flag: string): readonly string[] | null => {
  const [first, ...others] = hosts.map(({ existing }) => existing.flags[flag] ?? null)
  if (first === undefined || first === null) return null
  return others.every((values) => textOf(flag, values) === textOf(flag, first)) ? first : null
}

const labelsOf = (values: readonly string[] | null): LabelsAndTaints =>
  values === null
    ? {}
    : {
        labels: Object.fromEntries(
          values.map((item) => [item.split('=')[0] ?? '', item.split('=').slice(1).join('=')]),
        ),
      }

const taintsOf = (values: readonly string[] | null): LabelsAndTaints => {
  if (values === null) return {}
  const taints = values.map((item) => {
    const [, key = '', value = '', effect = ''] = /^([^=:]+)(?:=([^:]*))?:(.+)$/.exec(item) ?? []
    return { key, ...(value === '' ? {} : { value }), effect }
  })
  return { taints }
}

const labelsAndTaintsOf = (hosts: readonly AdoptableHost[]): LabelsAndTaints => ({
  ...labelsOf(commonValuesOf(hosts, 'node-label')),
  ...taintsOf(commonValuesOf(hosts, 'node-taint')),
})

type Groups = { readonly servers: readonly AdoptableHost[]; readonly agents: readonly AdoptableHost[] }

type Field = 'options' | 'serverOptions' | 'agentOptions'
type Entry = readonly [field: Field, flag: string, value: ConfigValue]

/**
 * Puts a k3s option under the spec's `options`, `serverOptions` or `agentOptions`. It is left out for a role
 * whose hosts disagree on its value.
 */
const placeOption = ({ servers, agents }: Groups, flag: string, option: K3sOption): readonly Entry[] => {
  const ofServers = appliesToRole(option, 'server') ? commonValuesOf(servers, flag) : null
  const ofAgents = appliesToRole(option, 'agent') ? commonValuesOf(agents, flag) : null
  const put = (field: Field, values: readonly string[] | null): readonly Entry[] =>
    values === null ? [] : [[field, flag, toConfigValue(option, values)]]
  const isForAll =
    option.on !== 'both' || agents.length === 0 || textOf(flag, ofServers) === textOf(flag, ofAgents)
  return isForAll
    ? put('options', ofServers ?? ofAgents)
    : [...put('serverOptions', ofServers), ...put('agentOptions', ofAgents)]
}

const optionsOf = (groups: Groups, version: string): Readonly<Record<Field, Options>> => {
  const hosts = [...groups.servers, ...groups.agents]
  const flags = [...new Set(hosts.flatMap(({ existing }) => Object.keys(existing.flags)))].toSorted()
  const placed = flags.flatMap((flag) => {
    const option = findOption(flag, version)
    return option === undefined ? [] : placeOption(groups, flag, option)
  })
  const of = (field: Field): Options =>
    Object.fromEntries(placed.flatMap(([at, flag, value]) => (at === field ? [[flag, value]] : [])))
  return { options: of('options'), serverOptions: of('serverOptions'), agentOptions: of('agentOptions') }
}

/** Removes the settings that spec validation rejects. They stay in the hosts' own config. */
const withoutPaths = (shared: SharedSettings, paths: readonly (readonly PropertyKey[])[]): SharedSettings => {
  const isInvalid = (field: string, name: string): boolean =>
    paths.some(([first, second]) => first === field && String(second) === name)
  const fields = Object.entries(shared).map(([field, settings]) => [
    field,
    Object.fromEntries(Object.entries(settings as object).filter(([name]) => !isInvalid(field, name))),
  ])
  return Object.fromEntries(fields) as SharedSettings
}

const invalidPathsIn = (
  shared: SharedSettings,
  { version, hasAgents }: { version: string; hasAgents: boolean },
) => {
  const { servers, agents, ...options } = shared
  const read = ClusterSpecSchema.safeParse({
    cluster: 'found',
    k3s: { version },
    servers,
    ...(hasAgents ? { agents: { ...agents, names: ['found'] } } : {}),
    ...options,
  })
  if (!read.success) return read.error.issues.map(({ path }) => path)
  const spec: ClusterSpec = read.data
  return [...checkOptions(spec), ...checkLabels(spec)].map(({ path }) => path)
}

/** Returns the settings that the hosts have in common and that a spec allows. */
export const findSharedSettings = (groups: Groups, version: string): SharedSettings => {
  const all: SharedSettings = {
    ...optionsOf(groups, version),
    servers: labelsAndTaintsOf(groups.servers),
    agents: labelsAndTaintsOf(groups.agents),
  }
  const context = { version, hasAgents: groups.agents.length > 0 }
  // Two passes are needed, because schema errors hide the errors of the later checks.
  const wellFormed = withoutPaths(all, invalidPathsIn(all, context))
  return withoutPaths(wellFormed, invalidPathsIn(wellFormed, context))
}
