import type { Role } from '../../view.ts'
import type { K3sOption } from '../options/option.ts'
import { appliesToRole, NEWEST_KNOWN_K3S_MINOR, optionTable } from '../options/options.ts'
import { OPTION_DESCRIPTIONS } from './option-descriptions.ts'
import { type SchemaNode, withTypes } from './schema-node.ts'

const wordSchema = ({ choices, form, example }: K3sOption): SchemaNode => ({
  type: 'string',
  ...(choices === undefined ? {} : { enum: choices }),
  ...(form === undefined
    ? {}
    : { pattern: form.pattern.source, patternErrorMessage: `Must be ${form.text}.` }),
  ...(example === undefined ? {} : { examples: [example] }),
})

/** A component's flags: `flag=value` alone or in a list, or a mapping from flags to values. */
const argsSchema = (flags: readonly string[]): SchemaNode => {
  const flag = {
    pattern: `^-{0,2}(?:${flags.join('|')})(?:=|$)`,
    patternErrorMessage: `Must be flag=value, with one of the flags ${flags.join(', ')}.`,
  }
  const one = { ...flag, propertyNames: flag }
  return { type: ['array', 'string', 'object'], ...one, items: { type: ['string', 'object'], ...one } }
}

/** A list can also be one word, or several with commas between them. */
const listSchema = (option: K3sOption): SchemaNode => {
  const word = option.choices?.join('|')
  return {
    type: ['array', 'string'],
    items: wordSchema(option),
    ...(word === undefined ? {} : { pattern: `^(?:${word})(?: *, *(?:${word}))*$` }),
  }
}

const valueSchema = (option: K3sOption): SchemaNode => {
  if (option.args !== undefined) return argsSchema(Object.keys(option.args))
  if (option.type === 'list') return listSchema(option)
  if (option.type === 'int') return { type: ['integer', 'string'], pattern: '^\\d+$' }
  if (option.type === 'string') return withTypes(wordSchema(option), 'integer')
  return { type: ['boolean', 'string'], pattern: '^(?:true|false|yes|no|on|off)$' }
}

const ROLE_NOTES = { server: ' (servers only)', agent: ' (agents only)', both: '' } as const

/** Returns the schema of each k3s option that a role accepts, or that any role accepts. */
export const optionSchemas = (role: Role | null): Readonly<Record<string, SchemaNode>> =>
  Object.fromEntries(
    Object.entries(optionTable(NEWEST_KNOWN_K3S_MINOR))
      .filter(([, option]) => role === null || appliesToRole(option, role))
      .map(([name, option]) => {
        const text = OPTION_DESCRIPTIONS[name]
        const described = text === undefined ? {} : { description: `${text}${ROLE_NOTES[option.on]}` }
        return [name, { ...described, ...valueSchema(option) }]
      }),
  )
