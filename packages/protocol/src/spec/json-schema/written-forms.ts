// The short forms of `normalize/shorthands.ts` and the version aliases, in JSON Schema. Patterns avoid
// Unicode classes and flags, which not every validator has.
import type { Role } from '../../base/ids.ts'
import { KNOWN_ADDONS } from '../known-addons.ts'
import { NEWEST_KNOWN_K3S_MINOR } from '../../k3s/version.ts'
import { appliesToRole, optionTable } from '../options/options.ts'
import type { K3sOption } from '../options/option.ts'
import { OWNED_OPTION_NAMES } from '../options/owned-options.ts'
import { OPTION_DESCRIPTIONS } from './option-descriptions.ts'

/** The JSON Schema (draft 7) keywords that the generator reads or changes. Others pass through. */
export type SchemaNode = {
  readonly [keyword: string]: unknown
  readonly type?: string | readonly string[]
  readonly description?: string
  readonly pattern?: string
  readonly properties?: Readonly<Record<string, SchemaNode>>
  readonly additionalProperties?: SchemaNode | boolean
  readonly items?: SchemaNode
  readonly anyOf?: readonly SchemaNode[]
}

/**
 * Lets a node have more types. Each keyword applies only to values of its own type, so one node can describe
 * several forms, and editors report errors more precisely than for `anyOf`.
 */
export const withTypes = (node: SchemaNode, ...types: readonly string[]): SchemaNode =>
  node.type === undefined ? node : { ...node, type: [...new Set([node.type, types].flat())] }

export const withoutKeywords = (node: SchemaNode, ...keywords: readonly string[]): SchemaNode =>
  Object.fromEntries(Object.entries(node).filter(([keyword]) => !keywords.includes(keyword)))

export const BOOLEAN_SCHEMA: SchemaNode = {
  type: ['boolean', 'string'],
  pattern: '^(?:true|false|yes|no|on|off)$',
}

const wordSchema = ({ choices, isOpen, form, example }: K3sOption): SchemaNode => ({
  type: 'string',
  ...(choices === undefined ? {} : { [isOpen === true ? 'examples' : 'enum']: choices }),
  ...(form === undefined
    ? {}
    : { pattern: form.pattern.source, patternErrorMessage: `Must be ${form.text}.` }),
  ...(example === undefined ? {} : { examples: [example] }),
})

/** A component's flags: `flag=value` alone or in a list, or a mapping from flags to values. */
const ARGS_SCHEMA: SchemaNode = { type: ['array', 'string', 'object'], items: { type: ['string', 'object'] } }

/** A list can also be one word, or several with commas between them. */
const listSchema = (option: K3sOption): SchemaNode => ({
  type: ['array', 'string'],
  items: withoutKeywords(wordSchema(option), 'pattern', 'patternErrorMessage'),
})

const valueSchema = (option: K3sOption): SchemaNode => {
  if (option.component !== undefined) return ARGS_SCHEMA
  if (option.type === 'list') return listSchema(option)
  if (option.type === 'int') return { type: ['integer', 'string'], pattern: '^\\d+$' }
  if (option.type === 'string') return withTypes(wordSchema(option), 'integer')
  return BOOLEAN_SCHEMA
}

const ROLE_NOTES = { server: ' (servers only)', agent: ' (agents only)', both: '' } as const

const OPTION_ENTRIES = Object.entries(optionTable(NEWEST_KNOWN_K3S_MINOR))

const isFor = (role: Role | null, option: K3sOption): boolean => role === null || appliesToRole(option, role)

/** Returns the schema of each k3s option that a role accepts, or that any role accepts. */
const optionSchemas = (role: Role | null): Readonly<Record<string, SchemaNode>> =>
  Object.fromEntries(
    OPTION_ENTRIES.filter(([, option]) => isFor(role, option)).map(([name, option]) => {
      const text = OPTION_DESCRIPTIONS[name]
      const described = text === undefined ? {} : { description: `${text}${ROLE_NOTES[option.on]}` }
      return [name, { ...described, ...valueSchema(option) }]
    }),
  )

/** Returns the options that a section can't hold with any value: Drover's own, and the other role's. */
const refusedOptionNames = (role: Role | null): readonly string[] => [
  ...OWNED_OPTION_NAMES.filter((name) => !OPTION_ENTRIES.some(([known]) => known === name)),
  ...OPTION_ENTRIES.filter(([, option]) => !isFor(role, option)).map(([name]) => name),
]

type SchemaTransform = (node: SchemaNode) => SchemaNode

/**
 * Returns a string pattern, with the message that editors show instead of the pattern when a value doesn't
 * match.
 */
const patternSchema = (pattern: string, what: string): SchemaNode => ({
  pattern: `^(?:${pattern})$`,
  patternErrorMessage: `Must be ${what}.`,
})

/** Adds a short form of the given types, and names it in the description. */
const shortForm =
  (example: string, types: readonly string[], keywords: SchemaNode): SchemaTransform =>
  (node) => ({
    ...withTypes(node, ...types),
    ...keywords,
    description: [node.description ?? [], `short form: ${example}`].flat().join('; '),
  })

/** Replaces a field's validation keywords, and keeps the others, such as its description. */
const replacedBy =
  (rules: SchemaNode): SchemaTransform =>
  (node) => ({ ...withoutKeywords(node, 'anyOf', 'type', 'pattern', 'format'), ...rules })

const VERSION = patternSchema(
  'stable|latest|v?\\d+\\.\\d+(?:\\.x|\\.\\d+(?:[+_-]k3s\\d+)?)?',
  'stable, latest, a minor version such as 1.36, or a release tag such as v1.36.2+k3s1',
)

const NAME_PATTERN = '[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?'
const HOST_NAMES = {
  ...patternSchema(`${NAME_PATTERN}(?:[ ,]+${NAME_PATTERN})*`, 'names of hosts'),
  items: { type: ['string', 'integer'], ...patternSchema(NAME_PATTERN, 'the name of a host') },
  minItems: 1,
}

const LABEL_PAIR_PATTERN = '[^=, ]+ *==? *[^=, ]*'
const PAIRS = patternSchema(
  `${LABEL_PAIR_PATTERN}(?: *, *${LABEL_PAIR_PATTERN})*`,
  'labels such as role=server,site=a',
)
const labels = shortForm('role=server,site=a', ['string', 'array'], {
  ...PAIRS,
  items: { type: 'string', ...PAIRS },
})

const taint = shortForm(
  'key=value:NoSchedule',
  ['string'],
  patternSchema(
    '[^=: ]+(?:=[^=: ]*)?:(?:NoSchedule|PreferNoSchedule|NoExecute)',
    'such as key=value:NoSchedule',
  ),
)

const claimSelector = shortForm(
  'NAMESPACE, or NAMESPACE/CLAIM',
  ['string'],
  patternSchema('[a-z0-9.-]+(?:/[a-z0-9.-]+)?', 'such as shop or shop/data'),
)

/** A section that can also be turned on or off as a whole. */
const optionalFeature: SchemaTransform = (node) => ({
  ...withoutKeywords(node, 'anyOf'),
  ...node.anyOf?.find(({ type }) => type === 'object'),
  type: ['object', 'boolean', 'string'],
  ...patternSchema('true|false|yes|no|on|off', 'false, or have fields of its own'),
})

const IPV4 = '\\d{1,3}(?:\\.\\d{1,3}){3}'
const ADDRESS = `(?:${IPV4}|[0-9A-Fa-f]*:[0-9A-Fa-f:.]+)`
const CIDR = `${ADDRESS}[/ ](?:\\d{1,3}|${IPV4})`
const VIP = patternSchema(`${IPV4}(?:/\\d{1,2})?`, 'an IPv4 address such as 192.168.20.225')
const text = (rules: SchemaNode): SchemaTransform => replacedBy({ type: 'string', ...rules })
const CIDR_OR_INTERFACE = `${CIDR}|(?!-|\\d+\\.\\d+\\.)[^ /:]{1,15}`
const NETWORK = 'a CIDR such as 10.0.0.0/24 or the name of an interface'

/** One value, or one of each IP family: as a list, or with a comma between. */
const perFamily = (one: string, what: string): SchemaTransform =>
  replacedBy({
    type: ['string', 'array'],
    ...patternSchema(`(?:${one})(?: *, *(?:${one}))?`, what),
    items: { type: 'string', ...patternSchema(one, what) },
    minItems: 1,
    maxItems: 2,
  })
const cidrs = perFamily(CIDR, 'a CIDR such as 10.42.0.0/16, or one of each IP family')
const reason = text(patternSchema('.{3,200}', 'a reason of 3 to 200 characters on one line'))

const options =
  (role: Role | null): SchemaTransform =>
  (node) => ({
    ...node,
    propertyNames: { not: { enum: refusedOptionNames(role) } },
    properties: optionSchemas(role),
    additionalProperties: true,
  })

/** The written form of each field that has one, by path. `*` stands for any list index. */
export const WRITTEN_FORMS: Readonly<Record<string, SchemaTransform>> = {
  cluster: (node) => ({ ...node, not: { const: 'local' } }),
  k3s: shortForm('k3s: stable', ['string'], VERSION),
  'k3s.version': replacedBy({
    description:
      'the k3s release: stable, latest, a minor version such as 1.36, or a tag such as v1.36.2+k3s1; it stays pinned until you change it or pass --upgrade',
    type: ['string', 'number'],
    ...VERSION,
    examples: ['stable', 'latest', NEWEST_KNOWN_K3S_MINOR],
  }),
  servers: shortForm('servers: 3, or a list of names', ['integer', 'string', 'array'], {
    ...HOST_NAMES,
    minimum: 1,
    maximum: 9,
  }),
  agents: shortForm('a list of names', ['string', 'array'], HOST_NAMES),
  'servers.names': (node) => ({ ...withTypes(node, 'string', 'integer'), ...HOST_NAMES }),
  'agents.names': (node) => ({ ...withTypes(node, 'string', 'integer'), ...HOST_NAMES }),
  'servers.select': labels,
  'servers.labels': labels,
  'servers.taints.*': taint,
  'servers.accept.even': reason,
  'servers.accept.distance': reason,
  'agents.select': labels,
  'agents.labels': labels,
  'agents.taints.*': taint,
  snapshots: optionalFeature,
  'snapshots.schedule': text(
    patternSchema(' *(?:[0-9*,/-]+ +){4}[0-9*,/-]+ *', 'a cron expression with five fields'),
  ),
  drills: optionalFeature,
  firewall: optionalFeature,
  applicationHealth: optionalFeature,
  volumeBackups: optionalFeature,
  'volumeBackups.include.*': claimSelector,
  'volumeBackups.exclude.*': claimSelector,
  'volumeBackups.shared': (node) => withTypes(node, 'boolean', 'string', 'object'),
  'volumeBackups.shared.*': claimSelector,
  'volumeBackups.shared.*.labels': labels,
  'volumeBackups.include.*.labels': labels,
  'volumeBackups.exclude.*.labels': labels,
  'volumeBackups.claims.*.labels': labels,
  'upgrade.autoPatch': optionalFeature,
  'upgrade.batch': replacedBy({
    type: ['integer', 'string'],
    minimum: 1,
    maximum: 1000,
    ...patternSchema('(?:100|[1-9][0-9]?)%|[1-9]\\d{0,3}', 'a number of agents, or a share such as 10%'),
  }),
  vip: shortForm('vip: 192.168.20.225', ['string'], VIP),
  'vip.address': text(VIP),
  'network.node': perFamily(CIDR_OR_INTERFACE, NETWORK),
  'network.external': text(patternSchema(CIDR_OR_INTERFACE, NETWORK)),
  'network.pods': cidrs,
  'network.services': cidrs,
  'nodes.*.address': perFamily(`${ADDRESS}(?:/\\d{1,3})?`, 'an address such as 10.0.0.11'),
  'firewall.admins.*': text(
    patternSchema(`${CIDR}|${ADDRESS}`, 'a network such as 203.0.113.0/24, or an address'),
  ),
  'addons.*': shortForm(
    'the name of a built-in add-on',
    ['string'],
    patternSchema(Object.keys(KNOWN_ADDONS).join('|'), `one of ${Object.keys(KNOWN_ADDONS).join(', ')}`),
  ),
  'addons.*.name': (node) => ({ ...node, examples: Object.keys(KNOWN_ADDONS) }),
  'addons.*.values': shortForm('values: values.yaml, a file relative to the spec', ['string'], {}),
  'addons.*.manifest': (node) => ({
    ...node,
    description: 'a YAML file with its Kubernetes objects, relative to the spec, or the objects themselves',
  }),
  'files.*': (node) => ({ ...node, required: ['path'] }),
  options: options(null),
  serverOptions: options('server'),
  agentOptions: options('agent'),
  'nodes.*.options': options(null),
}
