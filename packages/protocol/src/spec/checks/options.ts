import { parse } from 'yaml'
import { type ConfigValue, renderK3sConfig } from '../../k3s/config.ts'
import { K3S_LAYOUT } from '../../k3s/paths.ts'
import { cidrStringsOverlap, parseAddress } from '../../net/cidr.ts'
import type { ClusterSpec } from '../../resources/cluster-spec.ts'
import type { SpecIssue, SpecPath } from '../errors/spec-error.ts'
import { CRITICAL_OPTIONS, criticalValueOf } from '../options/critical-options.ts'
import { featureGatesError } from '../options/feature-gates.ts'
import { argTypeError } from '../options/harmless-args.ts'
import type { K3sOption } from '../options/option.ts'
import {
  canonicalOptionKey,
  isAppendingKey,
  itemsOf,
  optionNameOf,
  parseSetting,
} from '../options/option-names.ts'
import {
  appliesToRole,
  findOption,
  k3sOptionsFor,
  type OptionSection,
  optionSectionsOf,
  splitItem,
} from '../options/options.ts'
import { ownedOptionReason } from '../options/owned-options.ts'
import { closestMatch } from '../../text/closest-match.ts'

/** Quotes a value if YAML would otherwise read it differently, including inside a list. */
const quoteIfNeeded = (word: string): string =>
  /^[\w./=%<:-]+$/.test(word) && parse(word) === word ? word : JSON.stringify(word)

/** Guesses the intended value by lower-casing it, dropping a scheme or prefix length, or fixing separators. */
const correctedValue = (word: string, pattern: RegExp): string | undefined => {
  const lower = word.toLowerCase()
  const candidates = [
    lower,
    lower.replace(/^\w+:\/\//, ''),
    lower.replace(/\/\d+$/, ''),
    lower.replaceAll(/[_:]/g, '-'),
  ]
  return candidates.find((one) => pattern.test(one))
}

const suggestValue = (word: string, { choices, form, component, example = '' }: K3sOption): string | null => {
  if (component !== undefined) return null
  if (choices !== undefined)
    return closestMatch(word, choices) ?? choices.find((one) => one.startsWith(word)) ?? choices[0] ?? null
  return (form === undefined ? undefined : correctedValue(word, form.pattern)) ?? example
}

/**
 * Returns the suffix of an error message that suggests a full replacement line, with the likely intended
 * value or an example. Empty if there is no suggestion.
 */
const suggestOptionLine = (name: string, option: K3sOption, value: unknown): string => {
  if (option.type === 'bool') return `: type ${name}: ${String(value !== 0)}`
  if (option.type === 'int') return `: type ${name}: ${option.example ?? ''}`
  const word = suggestValue(String(value), option)
  if (word === null) return ''
  return `: type ${name}: ${option.type === 'list' ? `[${quoteIfNeeded(word)}]` : quoteIfNeeded(word)}`
}

const TYPE_DESCRIPTIONS: Readonly<Record<K3sOption['type'], string>> = {
  bool: 'true or false',
  int: 'a whole number',
  string: 'one word',
  list: 'a list of words',
}

/**
 * True if a value has the option's type. A comma-separated string doesn't count as a list, so that the
 * normalizer splits it and specs store lists in one form.
 */
const hasType = (option: K3sOption, value: ConfigValue): boolean => {
  if (option.type === 'bool') return typeof value === 'boolean'
  if (option.type === 'int') return typeof value === 'number'
  if (option.type === 'string') return typeof value === 'string' || typeof value === 'number'
  return typeof value === 'string' ? splitItem(option, value).length === 1 : Array.isArray(value)
}

type OptionEntry = {
  readonly path: SpecPath
  readonly name: string
  readonly value: ConfigValue
}

const checkArg = ({ name }: OptionEntry, text: string): string | null => {
  if (!/^[A-Za-z][\w.-]*\+?(?:=|$)/.test(text)) return 'must be one flag=value, such as v=2'
  const { flag, value } = parseSetting(name, text)
  if (value.includes('${secret:')) return null
  return flag === 'feature-gates' ? featureGatesError(value) : argTypeError(name, flag ?? '', value)
}

/**
 * True if a word is a valid choice for an option. With `isOpen`, unknown names are valid too. A known name in
 * the wrong letter case is not valid, so that the normalizer corrects it.
 */
const isChoice = ({ choices, isOpen }: K3sOption, word: string): boolean =>
  choices === undefined ||
  choices.includes(word) ||
  (isOpen === true && /^\w[\w./-]*$/.test(word) && !choices.includes(word.toLowerCase()))

const checkWord = (name: string, option: K3sOption, word: string): string | null => {
  const { choices = [], form } = option
  if (!isChoice(option, word))
    return `must be one of ${choices.join(', ')}${suggestOptionLine(name, option, word)}`
  return form === undefined || (form.pattern.test(word) && (form.fits?.(word) ?? true))
    ? null
    : `must be ${form.text}${suggestOptionLine(name, option, word)}`
}

const checkItem = (entry: OptionEntry, option: K3sOption, text: string): string | null => {
  if (option.component !== undefined) return ownedOptionReason(entry.name, text) ?? checkArg(entry, text)
  const words = option.type === 'list' ? splitItem(option, text) : [text]
  return words.map((word) => checkWord(entry.name, option, word)).find((reason) => reason !== null) ?? null
}

const checkValue = (entry: OptionEntry, option: K3sOption): readonly SpecIssue[] => {
  const { path, name, value } = entry
  if (!hasType(option, value))
    return [
      {
        path,
        value,
        reason: `must be ${TYPE_DESCRIPTIONS[option.type]}${suggestOptionLine(name, option, value)}`,
      },
    ]
  return [value].flat().flatMap((word, index) => {
    const reason = checkItem(entry, option, String(word))
    // The error doesn't quote a component argument, because an argument that Drover owns may hold a token.
    const shown = option.component === undefined ? { value: word } : {}
    return reason === null ? [] : [{ path: Array.isArray(value) ? [...path, index] : path, ...shown, reason }]
  })
}

const keyError = (key: string, option: K3sOption | undefined): string | null => {
  const canonical = canonicalOptionKey(key)
  if (!/^[a-z][a-z0-9-]{0,63}\+?$/.test(canonical))
    return "isn't the name of an option: write a flag such as --debug=true as debug: true"
  if (canonical !== key) return `means the same as ${canonical}: keep one of them`
  return isAppendingKey(key) && option !== undefined && option.type !== 'list'
    ? `isn't a list, so nothing can be added to it: type ${optionNameOf(key)} without the +`
    : null
}

const roleError = ({ role, host }: OptionSection, option: K3sOption | undefined): string | null => {
  if (role === null || option === undefined || appliesToRole(option, role)) return null
  if (host !== undefined) return `isn't an option for ${role}s, and ${host} is one: remove it`
  return role === 'server'
    ? 'is an option for agents: move it to agentOptions'
    : 'is an option for servers: move it to options or serverOptions'
}

const ownedError = ({ host }: OptionSection, name: string, value: ConfigValue): string | undefined => {
  if (name === 'advertise-address' && host === undefined)
    return 'Drover sets this itself: use network.node, or set it for one server in nodes.NAME.options'
  return findOption(name, '')?.component === undefined ? ownedOptionReason(name, value) : undefined
}

/** The options that name a file which k3s writes. */
const WRITTEN_FILES: readonly string[] = ['write-kubeconfig', 'log']
const MANAGED_FILES: readonly string[] = [
  K3S_LAYOUT.configFile,
  K3S_LAYOUT.dropIns,
  K3S_LAYOUT.serverToken,
  K3S_LAYOUT.agentToken,
]

const unsafeValueError = (name: string, value: ConfigValue): string | undefined => {
  const text = String(value)
  if (name === 'etcd-s3-secret-key' && !text.includes('${secret:'))
    return 'must refer to a named secret: type "${secret:s3-secret-key}", and store the value with: drover secret set s3-secret-key'
  const path = `${text}/`.replaceAll(/\/(?:\.?\/)+/g, '/')
  return WRITTEN_FILES.includes(name) && MANAGED_FILES.some((file) => path.startsWith(`${file}/`))
    ? "would overwrite k3s's config or a token: choose another path"
    : undefined
}

const checkOption = (section: OptionSection, key: string, version: string): readonly SpecIssue[] => {
  const path = [...section.path, key]
  const name = optionNameOf(key)
  const { [key]: value = '' } = section.options
  const option = findOption(name, version)
  const reason =
    ownedError(section, name, value) ??
    keyError(key, option) ??
    roleError(section, option) ??
    unsafeValueError(name, value)
  if (reason !== undefined) return [{ path, reason }]
  return option === undefined ? [] : checkValue({ path, name, value }, option)
}

const isServiceAddress = ({ network }: ClusterSpec, text: string): boolean => {
  const address = parseAddress(text)
  const single = `${text}/${address?.family === 4 ? '32' : '128'}`
  return address !== null && network.services.split(',').some((range) => cidrStringsOverlap(range, single))
}

const checkDns = (spec: ClusterSpec, { path, options }: OptionSection): readonly SpecIssue[] =>
  Object.entries(options).flatMap(([key, value]) =>
    optionNameOf(key) !== 'cluster-dns' ||
    itemsOf(value).every((item) => item.split(',').every((word) => isServiceAddress(spec, word.trim())))
      ? []
      : [
          {
            path: [...path, key],
            value,
            reason: `must be an address within network.services ${spec.network.services}`,
          },
        ],
  )

/**
 * Rejects a per-host value of a critical option, because k3s refuses a joining server whose critical options
 * differ. No host is exempt, because any host may be replaced later.
 */
const checkCritical = (spec: ClusterSpec, { path, options, host }: OptionSection): readonly SpecIssue[] => {
  if (host === undefined) return []
  const all = k3sOptionsFor(spec, 'server')
  const own = k3sOptionsFor(spec, 'server', host)
  return Object.keys(options).flatMap((key) => {
    const name = optionNameOf(key)
    if (!CRITICAL_OPTIONS.includes(name) || criticalValueOf(all, name) === criticalValueOf(own, name))
      return []
    const what = name === 'disable' ? 'must list servicelb on all servers or on none' : undefined
    const reason = `${what ?? 'must be the same on all servers'}, or k3s refuses to join them: set it in serverOptions`
    return [{ path: [...path, key], reason }]
  })
}

/** A host reports at most 32 KiB of its config, and Drover's own settings need some of that. */
const MAX_OPTIONS_LENGTH = 24_000

const checkLength = (spec: ClusterSpec, { path, role, host }: OptionSection): readonly SpecIssue[] =>
  path[0] !== 'options' &&
  renderK3sConfig(k3sOptionsFor(spec, role ?? 'server', host)).length > MAX_OPTIONS_LENGTH
    ? [{ path, reason: "gives a host more than 24,000 characters of options: move a component's into files" }]
    : []

/**
 * Rejects k3s options that Drover owns, that are for the other role or must match on all servers, or whose
 * value k3s can't use. Unknown and risky options are only warnings.
 */
export const checkOptions = (spec: ClusterSpec): readonly SpecIssue[] =>
  optionSectionsOf(spec).flatMap((section) => [
    ...Object.keys(section.options).flatMap((key) => checkOption(section, key, spec.k3s.version)),
    ...checkDns(spec, section),
    ...checkCritical(spec, section),
    ...checkLength(spec, section),
  ])
