import type { Message } from '../../message.ts'
import { createMessage } from '../../messages/format-message.ts'
import type { ClusterSpec } from '../../resources/cluster-spec.ts'
import { closestMatch } from '../../text/closest-match.ts'
import { COMPONENT_FLAGS, REMOVED_K3S_OPTIONS } from '../options/component-flags.ts'
import { FEATURE_GATES, parseFeatureGates } from '../options/feature-gates.ts'
import type { K3sOption } from '../options/option.ts'
import { itemsOf, optionNameOf, parseSetting, settingsIn } from '../options/option-names.ts'
import {
  findOption,
  k3sOptionsFor,
  type OptionSection,
  optionSectionsOf,
  optionTable,
  splitItem,
} from '../options/options.ts'
import { OWNED_OPTION_NAMES } from '../options/owned-options.ts'
import { riskOf } from '../options/risky-options.ts'
import { likelyTypeOf, typeMismatchOf } from '../options/argument-types.ts'
import { hasSecretSyntax } from '../../secrets/references.ts'
import { anonymousAccessWarningsOf } from './anonymous-access.ts'
import { ineffectiveOptionWarningsOf } from './ineffective-options.ts'

/**
 * Returns the end of a warning about an unknown name, which suggests the closest known name if one is
 * similar.
 */
const suggestion = (name: string, known: readonly string[]): string => {
  const nearest = closestMatch(name, known) ?? known.find((one) => name.length > 4 && one.startsWith(name))
  return nearest === undefined ? '' : `; did you mean ${nearest}?`
}

const unknownOption = ({ path, role }: OptionSection, name: string, version: string): Message => {
  const args = {
    field: path.join('.'),
    name,
    hint: suggestion(name, [...Object.keys(optionTable(version)), ...OWNED_OPTION_NAMES]),
  }
  if (path[0] === 'options') return createMessage('spec.option.unknown-common', args)
  return createMessage(role === 'server' ? 'spec.option.unknown-server' : 'spec.option.unknown-agent', args)
}

type Item = { readonly field: string; readonly name: string; readonly text: string }

const unknownArgs = ({ field, name, text }: Item, component: string): readonly Message[] => {
  const { flag, value } = parseSetting(name, text)
  const known = [...(COMPONENT_FLAGS[name]?.keys() ?? [])]
  // Kubernetes reads an underscore in a flag as a dash, but doesn't ignore case.
  const written = /^[A-Za-z0-9_.-]*[A-Za-z0-9]/.exec(text)?.[0] ?? ''
  if (!known.includes(component === 'etcd' ? written : written.replaceAll('_', '-'))) {
    const args = { field, component, name: written, hint: suggestion(written, known) }
    return [
      createMessage(component === 'etcd' ? 'spec.option.unknown-etcd' : 'spec.option.unknown-flag', args),
    ]
  }
  if (flag !== 'feature-gates' || component === 'etcd') return []
  return parseFeatureGates(value)
    .filter(([gate]) => !FEATURE_GATES.has(gate))
    .map(([gate]) =>
      createMessage('spec.option.unknown-gate', {
        field,
        name: gate,
        hint: suggestion(gate, [...FEATURE_GATES.keys()]),
      }),
    )
}

const unparsableArgs = ({ field, name, text }: Item, component: string): readonly Message[] => {
  const { flag, value } = parseSetting(name, text)
  if (flag === null || hasSecretSyntax(value) || COMPONENT_FLAGS[name]?.has(flag) !== true) return []
  const why = typeMismatchOf(likelyTypeOf(name, flag), flag, value)
  return why === null ? [] : [createMessage('spec.option.bad-argument', { field, component, why })]
}

/** Maps words under `disable` that k3s doesn't know to what the user probably meant. */
const MEANT_BY_DISABLE: ReadonlyMap<string, string> = new Map([
  ['flannel', 'network.flannel: none'],
  ['klipper-lb', 'servicelb'],
  ['local-path', 'local-storage'],
  ['local-path-provisioner', 'local-storage'],
])

const unknownWord = ({ field, name, text }: Item, { choices }: K3sOption): readonly Message[] => {
  if (choices === undefined || choices.includes(text)) return []
  if (name !== 'disable')
    return [
      createMessage('spec.option.unknown-value', { field, name: text, hint: suggestion(text, choices) }),
    ]
  const flag = `disable-${text.replace(/-manager$/, '')}`
  const meant = findOption(flag, '') === undefined ? MEANT_BY_DISABLE.get(text) : `the option ${flag}: true`
  const hint = meant === undefined ? suggestion(text, choices) : `; did you mean ${meant}?`
  return [createMessage('spec.option.unknown-component', { field, name: text, hint })]
}

const risks = ({ field, name, text }: Item): readonly Message[] => {
  const risk = riskOf(parseSetting(name, text))
  return risk === undefined ? [] : [createMessage('spec.option.risky', { field, value: text, risk })]
}

const warningsIn = (section: OptionSection, version: string): readonly Message[] =>
  Object.entries(section.options).flatMap(([key, value]) => {
    const name = optionNameOf(key)
    const field = [...section.path, key].join('.')
    const option = findOption(name, version)
    if (option === undefined)
      return REMOVED_K3S_OPTIONS.has(name) ? [] : [unknownOption(section, name, version)]
    const texts = itemsOf(value).flatMap((item) => (option.type === 'list' ? splitItem(option, item) : item))
    return texts.flatMap((text) => [
      ...(option.component === undefined
        ? unknownWord({ field, name, text }, option)
        : unknownArgs({ field, name, text }, option.component)),
      ...unparsableArgs({ field, name, text }, option.component ?? ''),
      ...risks({ field, name, text }),
    ])
  })

/** Warns about options that need a second option to work as expected. */
const incompleteOptions = (spec: ClusterSpec): readonly Message[] => {
  const hosts = Object.keys(spec.nodes ?? {}).filter((host) => spec.nodes?.[host]?.options !== undefined)
  const configs = [undefined, ...hosts].flatMap((host) => [
    k3sOptionsFor(spec, 'server', host),
    k3sOptionsFor(spec, 'agent', host),
  ])
  const lacksPolicy = configs.some((config) => {
    const flags = new Set(settingsIn(config).map(({ flag }) => flag))
    return flags.has('audit-log-path') && !flags.has('audit-policy-file')
  })
  const hidesLog = configs.some((config) => config['log'] !== undefined && config['alsologtostderr'] !== true)
  return [
    ...(lacksPolicy ? [createMessage('spec.option.audit-without-policy')] : []),
    ...(hidesLog ? [createMessage('spec.option.log-file')] : []),
  ]
}

/** Limits the number of warnings, so that the plan stays readable for any spec. */
const MAX_WARNINGS = 50

/** Returns the warnings about a spec's unknown and risky k3s options. Such options are still passed to k3s. */
export const optionWarningsOf = (spec: ClusterSpec): readonly Message[] =>
  [
    ...anonymousAccessWarningsOf(spec),
    ...optionSectionsOf(spec).flatMap((section) => warningsIn(section, spec.k3s.version)),
    ...incompleteOptions(spec),
    ...ineffectiveOptionWarningsOf(spec),
  ].slice(0, MAX_WARNINGS)
