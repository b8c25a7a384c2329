import { type ClusterSpec, ClusterSpecSchema, type ConfigValue } from '@drover/protocol'
import { checkLabels } from '../spec/checks/labels.ts'
import { checkOptions } from '../spec/checks/options.ts'
import type { Option } from '../spec/option.ts'
import { findOption, isFor } from '../spec/options.ts'
import { canonical } from './effective-settings.ts'
import type { FoundHost } from './found-host.ts'

type Part = { readonly labels?: Record<string, string>; readonly taints?: readonly object[] }
type Options = Readonly<Record<string, ConfigValue>>

/** The host settings that a spec can express: for all hosts, for servers and for agents. */
export type Shared = {
  readonly options: Options
  readonly serverOptions: Options
  readonly agentOptions: Options
  readonly servers: Part
  readonly agents: Part
}

const typed = ({ type }: Option, words: readonly string[]): ConfigValue => {
  const [word = ''] = words
  if (type === 'list') return [...words]
  if (type === 'bool') return word === 'true'
  return type === 'int' ? Number(word) : word
}

const textOf = (flag: string, words: readonly string[] | null): string | null =>
  words === null ? null : canonical(flag, words).join('\n')

/**
 * Returns a flag's values if all these hosts have the same ones. Returns null if they differ or the flag
 * isn't set.
 */
const commonOf = (hosts: readonly FoundHost[], flag: string): readonly string[] | null => {
  const [first, ...others] = hosts.map(({ existing }) => existing.flags[flag] ?? null)
  if (first === undefined || first === null) return null
  return others.every((words) => textOf(flag, words) === textOf(flag, first)) ? first : null
}

const pairsOf = (words: readonly string[] | null): Part =>
  words === null
    ? {}
    : {
        labels: Object.fromEntries(
          words.map((word) => [word.split('=')[0] ?? '', word.split('=').slice(1).join('=')]),
        ),
      }

const taintsOf = (words: readonly string[] | null): Part => {
  if (words === null) return {}
  const taints = words.map((word) => {
    const [, key = '', value = '', effect = ''] = /^([^=:]+)(?:=([^:]*))?:(.+)$/.exec(word) ?? []
    return { key, ...(value === '' ? {} : { value }), effect }
  })
  return { taints }
}

const partOf = (hosts: readonly FoundHost[]): Part => ({
  ...pairsOf(commonOf(hosts, 'node-label')),
  ...taintsOf(commonOf(hosts, 'node-taint')),
})

type Groups = { readonly servers: readonly FoundHost[]; readonly agents: readonly FoundHost[] }

type Field = 'options' | 'serverOptions' | 'agentOptions'
type Entry = readonly [field: Field, flag: string, value: ConfigValue]

/**
 * Chooses the spec field for a k3s option. The option is left out if hosts of the same role disagree on it.
 */
const placeOption = ({ servers, agents }: Groups, flag: string, option: Option): readonly Entry[] => {
  const ofServers = isFor(option, 'server') ? commonOf(servers, flag) : null
  const ofAgents = isFor(option, 'agent') ? commonOf(agents, flag) : null
  const put = (field: Field, words: readonly string[] | null): readonly Entry[] =>
    words === null ? [] : [[field, flag, typed(option, words)]]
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
const without = (shared: Shared, paths: readonly (readonly PropertyKey[])[]): Shared => {
  const isWrong = (field: string, name: string): boolean =>
    paths.some(([first, second]) => first === field && String(second) === name)
  const fields = Object.entries(shared).map(([field, settings]) => [
    field,
    Object.fromEntries(Object.entries(settings as object).filter(([name]) => !isWrong(field, name))),
  ])
  return Object.fromEntries(fields) as Shared
}

const wrongIn = (shared: Shared, { version, hasAgents }: { version: string; hasAgents: boolean }) => {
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
export const sharedSettings = (groups: Groups, version: string): Shared => {
  const all: Shared = {
    ...optionsOf(groups, version),
    servers: partOf(groups.servers),
    agents: partOf(groups.agents),
  }
  const about = { version, hasAgents: groups.agents.length > 0 }
  // Two passes are needed, because schema errors hide the errors of the later checks.
  const formed = without(all, wrongIn(all, about))
  return without(formed, wrongIn(formed, about))
}
