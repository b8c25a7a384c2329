import type { ConfigValue } from '../../k3s/config.ts'
import { cidrStringsOverlap, parseAddress } from '../../net/cidr.ts'
import type { ClusterSpec } from '../../resources/cluster-spec.ts'
import type { SpecPath, SpecIssue } from '../errors/spec-error.ts'
import type { K3sOption } from '../options/option.ts'
import { lockedGateError } from '../options/feature-gates.ts'
import { suggestOptionLine } from '../options/suggest-option.ts'
import {
  findOption,
  appliesToRole,
  isNewerThanKnown,
  NEWEST_KNOWN_K3S_MINOR,
  optionTable,
} from '../options/options.ts'
import { forbiddenOptionReason } from '../options/managed-options.ts'

const FIELDS = ['options', 'serverOptions', 'agentOptions'] as const
type Field = (typeof FIELDS)[number]

const TYPES: Readonly<Record<K3sOption['type'], string>> = {
  bool: 'true or false',
  int: 'a whole number',
  string: 'one word',
  list: 'a list of words',
}

const hasType = (type: K3sOption['type'], value: ConfigValue): boolean => {
  if (type === 'bool') return typeof value === 'boolean'
  if (type === 'int') return typeof value === 'number'
  if (type === 'list') return typeof value === 'string' || Array.isArray(value)
  return typeof value === 'string' || typeof value === 'number'
}

type OptionEntry = {
  readonly path: SpecPath
  readonly name: string
  readonly value: ConfigValue
  readonly version: string
}

const checkArg = ({ name, version }: OptionEntry, text: string, option: K3sOption): string | null => {
  const { args = {} } = option
  const [flag = '', ...rest] = text.split('=')
  const value = rest.join('=')
  const pattern = Object.hasOwn(args, flag) ? args[flag] : undefined
  const line = suggestOptionLine(name, option, text)
  if (pattern === undefined)
    return `${flag} isn't allowed; ${name} accepts ${Object.keys(args).join(', ')}${line}`
  if (!pattern.test(value)) return `this value of ${flag} isn't allowed${line}`
  return flag === 'feature-gates' ? lockedGateError(value, version) : null
}

const checkItem = (entry: OptionEntry, option: K3sOption, text: string): string | null => {
  const { choices, form, args } = option
  const line = suggestOptionLine(entry.name, option, text)
  if (choices !== undefined && !choices.includes(text)) return `must be one of ${choices.join(', ')}${line}`
  if (form !== undefined && !(form.pattern.test(text) && (form.fits?.(text) ?? true)))
    return `must be ${form.text}${line}`
  return args === undefined ? null : checkArg(entry, text, option)
}

const checkValue = (entry: OptionEntry, option: K3sOption): readonly SpecIssue[] => {
  const { path, name, value } = entry
  if (!hasType(option.type, value))
    return [{ path, value, reason: `must be ${TYPES[option.type]}${suggestOptionLine(name, option, value)}` }]
  return [value].flat().flatMap((word, index) => {
    const reason = checkItem(entry, option, String(word))
    return reason === null
      ? []
      : [{ path: Array.isArray(value) ? [...path, index] : path, value: word, reason }]
  })
}

const checkOption = (entry: OptionEntry, field: Field): readonly SpecIssue[] => {
  const { path, name, version } = entry
  const refused = forbiddenOptionReason(name)
  if (refused !== undefined) return [{ path, reason: refused }]
  const option = findOption(name, version)
  if (option === undefined)
    return [
      {
        path,
        reason: isNewerThanKnown(version)
          ? `isn't an option of ${NEWEST_KNOWN_K3S_MINOR}, the newest k3s that Drover knows`
          : `k3s ${version} has no such option`,
        known: Object.keys(optionTable(version)),
      },
    ]
  if (field === 'serverOptions' && !appliesToRole(option, 'server'))
    return [{ path, reason: 'is an option for agents: move it to agentOptions' }]
  if (field === 'agentOptions' && !appliesToRole(option, 'agent'))
    return [{ path, reason: 'is an option for servers: move it to options or serverOptions' }]
  return checkValue(entry, option)
}

const checkDns = (spec: ClusterSpec): readonly SpecIssue[] =>
  (['options', 'serverOptions'] as const).flatMap((field) => {
    const dns = spec[field]['cluster-dns']
    if (dns === undefined) return []
    const isInside = [dns].flat().every((one) => {
      const address = parseAddress(String(one))
      return (
        address !== null &&
        cidrStringsOverlap(spec.network.services, `${String(one)}/${address.family === 4 ? 32 : 128}`)
      )
    })
    return isInside
      ? []
      : [
          {
            path: [field, 'cluster-dns'],
            value: dns,
            reason: `must be an address within network.services ${spec.network.services}`,
          },
        ]
  })

/**
 * Rejects k3s options that are unknown, set by Drover, of the wrong type, for the other role, or have a value
 * that isn't allowed.
 */
export const checkOptions = (spec: ClusterSpec): readonly SpecIssue[] => [
  ...FIELDS.flatMap((field) =>
    Object.entries(spec[field]).flatMap(([name, value]) =>
      checkOption({ path: [field, name], name, value, version: spec.k3s.version }, field),
    ),
  ),
  ...checkDns(spec),
]
