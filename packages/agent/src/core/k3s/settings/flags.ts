import type { Role } from '@drover/protocol'
import { FLAG_ALIASES } from '@drover/protocol/options'
import {
  K3S_AGENT_ENV_FLAGS,
  COMMA_SEPARATED_FLAGS,
  FLAG_KINDS,
  K3S_FLAG_BY_ENV_VAR,
  SECRET_FLAGS,
} from './flag-table.ts'

/** One occurrence of a k3s flag, by its long name. */
export type K3sFlag = readonly [name: string, value: string]

/** k3s settings by flag name. Only list flags have more than one value. */
export type K3sSettings = Record<string, string[]>

export type Environment = Readonly<Record<string, string>>

const FLAG = /^--?([A-Za-z][^=]*)(?:=(.*))?$/s
const TRUE = /^(?:1|t|T|true|TRUE|True)$/
const FALSE = /^(?:0|f|F|false|FALSE|False)$/

export const longName = (name: string): string => FLAG_ALIASES.get(name) ?? name

/** True for flags such as `kubelet-arg`, whose values are flags of another program. */
export const isComponentArg = (name: string): boolean => name.endsWith('-arg')

/** The value of a flag that has no `=`, and how many of the following words it takes. */
type FlagValue = readonly [value: string, used: number]
type ValueReader = (name: string, next: string | undefined, afterNext: string | undefined) => FlagValue

/** An unknown flag from a newer k3s is treated as a switch unless a value follows it. */
const commandValue: ValueReader = (name, next) => {
  const kind = isComponentArg(name) ? 'list' : FLAG_KINDS.get(name)
  const isSwitch = kind === undefined ? next === undefined || FLAG.test(next) : kind === 'switch'
  return isSwitch ? ['true', 0] : [next ?? '', 1]
}

/**
 * Reads a flag's value from the `k3s.io/node-args` annotation. k3s splits every `--name=value` in two there,
 * even inside a value, so this rejoins them: `--kubelet-arg --max-pods=77` appears as three words.
 */
const annotatedValue: ValueReader = (name, next, afterNext) => {
  if (next === undefined) return commandValue(name, next, afterNext)
  if (FLAG_KINDS.get(name) === 'switch') return TRUE.test(next) || FALSE.test(next) ? [next, 1] : ['true', 0]
  const [value, used] = commandValue(name, next, afterNext)
  const wasSplit = /^--[^=]*$/.test(value) && afterNext !== undefined && !FLAG.test(afterNext)
  return wasSplit ? [`${value}=${afterNext}`, 2] : [value, used]
}

/**
 * The flags of a k3s command, and the arguments that k3s ignores: everything from the first non-flag argument
 * on.
 */
export type ParsedCommand = { readonly flags: readonly K3sFlag[]; readonly ignored: readonly string[] }

const parseWith = (words: readonly string[], readValue: ValueReader): ParsedCommand => {
  const flags: K3sFlag[] = []
  let at = 0
  for (; at < words.length; at += 1) {
    const [, written, own] = FLAG.exec(words[at] ?? '') ?? []
    if (written === undefined) {
      // Global flags may come before the subcommand.
      if (at === words.findIndex((word) => word === 'server' || word === 'agent')) continue
      break
    }
    const name = longName(written)
    const [value, used] = own === undefined ? readValue(name, words[at + 1], words[at + 2]) : [own, 0]
    flags.push([name, value])
    at += used
  }
  return { flags, ignored: words.slice(at) }
}

/** Parses the arguments of `k3s` as k3s does. */
export const parseK3sCommand = (words: readonly string[]): ParsedCommand => parseWith(words, commandValue)

/** Parses the annotation `k3s.io/node-args`: the flags from config files, then those of the command. */
export const parseNodeArgsAnnotation = (words: readonly string[]): readonly K3sFlag[] =>
  parseWith(words, annotatedValue).flags

/** Splits arguments the way the `k3s.io/node-args` annotation does, without masking secrets. */
export const toNodeArgsAnnotation = (words: readonly string[]): readonly string[] =>
  words.flatMap((word) => /^(--[^=]*)=(.*)$/s.exec(word)?.slice(1) ?? [word])

/** Adds the flags that are set only through environment variables. */
export const withEnvironmentFlags = (
  flags: readonly K3sFlag[],
  env: Environment,
  role: Role,
): readonly K3sFlag[] => {
  const given = new Set(flags.map(([name]) => name))
  const more = Object.entries(env).flatMap(([variable, value]): readonly K3sFlag[] => {
    const name = K3S_FLAG_BY_ENV_VAR.get(variable)
    if (name === undefined || given.has(name)) return []
    // Until August 2024, k3s set this variable itself, to the folder that it had unpacked into.
    if (name === 'data-dir' && /\/data\/[0-9a-f]{64}$/.test(value)) return []
    return role === 'server' || K3S_AGENT_ENV_FLAGS.has(name) ? [[name, value]] : []
  })
  return [...flags, ...more]
}

const normalValues = ([name, value]: K3sFlag): readonly string[] => {
  if (value === '') return []
  if (SECRET_FLAGS.has(name)) return ['********']
  if (FLAG_KINDS.get(name) === 'switch') return [String(TRUE.test(value))]
  if (isComponentArg(name)) return [value.replace(/^--?/, '')]
  return COMMA_SEPARATED_FLAGS.has(name) ? value.split(',').flatMap((part) => part.trim() || []) : [value]
}

/**
 * Normalizes k3s flags into effective settings. The last value wins except in lists, switches become `true`
 * or `false`, component arguments lose their leading dashes, and secrets are masked. Empty values and invalid
 * names are dropped.
 */
export const normalizeK3sFlags = (flags: readonly K3sFlag[]): K3sSettings => {
  const settings = new Map<string, string[]>()
  for (const flag of flags.filter(([name]) => /^[a-z][a-z0-9-]{0,63}$/.test(name))) {
    const name = longName(flag[0])
    const adds = (FLAG_KINDS.get(name) ?? 'list') === 'list'
    settings.set(name, [...((adds ? settings.get(name) : []) ?? []), ...normalValues([name, flag[1]])])
  }
  return Object.fromEntries([...settings].filter(([, values]) => values.length > 0))
}
