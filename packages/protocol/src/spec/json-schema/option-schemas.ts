import type { Role } from '../../view.ts'
import type { K3sOption } from '../options/option.ts'
import { appliesToRole, NEWEST_KNOWN_K3S_MINOR, optionTable } from '../options/options.ts'
import { OWNED_OPTION_NAMES } from '../options/owned-options.ts'
import { OPTION_DESCRIPTIONS } from './option-descriptions.ts'
import { type SchemaNode, withoutKeywords, withTypes } from './schema-node.ts'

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
  return { type: ['boolean', 'string'], pattern: '^(?:true|false|yes|no|on|off)$' }
}

const ROLE_NOTES = { server: ' (servers only)', agent: ' (agents only)', both: '' } as const

const TABLE = Object.entries(optionTable(NEWEST_KNOWN_K3S_MINOR))

const isFor = (role: Role | null, option: K3sOption): boolean => role === null || appliesToRole(option, role)

/** Returns the schema of each k3s option that a role accepts, or that any role accepts. */
export const optionSchemas = (role: Role | null): Readonly<Record<string, SchemaNode>> =>
  Object.fromEntries(
    TABLE.filter(([, option]) => isFor(role, option)).map(([name, option]) => {
      const text = OPTION_DESCRIPTIONS[name]
      const described = text === undefined ? {} : { description: `${text}${ROLE_NOTES[option.on]}` }
      return [name, { ...described, ...valueSchema(option) }]
    }),
  )

/** Returns the options that a section can't hold with any value: Drover's own, and the other role's. */
export const refusedOptionNames = (role: Role | null): readonly string[] => [
  ...OWNED_OPTION_NAMES.filter((name) => !TABLE.some(([known]) => known === name)),
  ...TABLE.filter(([, option]) => !isFor(role, option)).map(([name]) => name),
]
