import { ClusterSpecSchema } from '@drover/protocol'
import { isMap, isScalar, isSeq } from 'yaml'
import * as z from 'zod'
import type { Path, Source } from '../fault.ts'
import { bare, unwrapped } from '../schema-keys.ts'
import { optionMeant } from './option-meant.ts'
import { shorthandMeant } from './shorthands.ts'

/** A field that was written in a shorthand or alternative form, and its normalized value. */
export type Understood = { readonly path: Path; readonly typed: unknown; readonly read: unknown }

/** `typed` has the original text of each number, boolean and null, keyed by its path as JSON. */
type Reading = { readonly typed: ReadonlyMap<string, string | undefined>; readonly understood: Understood[] }

const OPTIONS: readonly string[] = ['options', 'serverOptions', 'agentOptions']

const kindOf = (schema: unknown): string => (schema instanceof z.ZodType ? schema.def.type : '')

const isObject = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

/**
 * Collects the original texts in one pass, because each look-up in the document scans all keys of a section.
 */
const typedIn = (node: unknown, path: Path): readonly (readonly [string, string | undefined])[] => {
  if (isSeq(node)) return node.items.flatMap((item, at) => typedIn(item, [...path, at]))
  if (isMap(node)) return node.items.flatMap(({ key, value }) => typedIn(value, [...path, String(key)]))
  return isScalar(node) && typeof node.value !== 'string' ? [[JSON.stringify(path), node.source]] : []
}

const sourceAt = ({ typed }: Reading, path: Path): string | null => typed.get(JSON.stringify(path)) ?? null

const listOf = (value: unknown): readonly unknown[] => {
  if (Array.isArray(value)) return value.filter((one) => one !== null)
  return typeof value === 'string' ? value.split(/[\s,]+/).filter((word) => word !== '') : [value]
}

/** `010` could be 8 or 10, so it stays a string. */
const numberMeant = (value: unknown, source: string | null): unknown => {
  const text = typeof value === 'string' ? value : (source ?? '')
  if (/^0\d/.test(text) && Number.parseInt(text, 8) !== Number(text)) return text
  return typeof value === 'string' && /^\d{1,9}$/.test(value) ? Number(value) : value
}

const scalarMeant = (reading: Reading, path: Path, [schema, value]: readonly [unknown, unknown]): unknown => {
  const kind = kindOf(schema)
  if (kind === 'string') return typeof value === 'string' ? value : (sourceAt(reading, path) ?? value)
  const isNumber = schema instanceof z.ZodUnion && schema.options.some((one) => kindOf(one) === 'number')
  if (kind === 'number' || isNumber) return numberMeant(value, sourceAt(reading, path))
  if (!(schema instanceof z.ZodEnum) || typeof value !== 'string') return value
  return schema.options.find((one) => String(one).toLowerCase() === value.toLowerCase()) ?? value
}

const entriesMeant = (
  reading: Reading,
  path: Path,
  [value, schemaOf]: readonly [Readonly<Record<string, unknown>>, (key: string) => unknown],
): unknown =>
  Object.fromEntries(
    Object.entries(value).flatMap(([key, one]) => {
      const read = meant(reading, [...path, key], [schemaOf(key), one])
      return read === undefined ? [] : [[key, read]]
    }),
  )

/** A label without a value gets the empty string. */
const withTexts = (schema: unknown, value: Readonly<Record<string, unknown>>): typeof value =>
  kindOf(schema) === 'string'
    ? Object.fromEntries(Object.entries(value).map(([key, one]) => [key, one ?? '']))
    : value

const partsMeant = (reading: Reading, path: Path, [schema, value]: readonly [unknown, unknown]): unknown => {
  if (schema instanceof z.ZodArray)
    return listOf(value).map((one, at) => meant(reading, [...path, at], [schema.element, one]))
  const inner = bare(schema)
  if (inner instanceof z.ZodObject && isObject(value)) {
    const shape = inner.shape as Readonly<Record<string, unknown>>
    return entriesMeant(reading, path, [value, (key) => (Object.hasOwn(shape, key) ? shape[key] : undefined)])
  }
  if (inner instanceof z.ZodRecord && isObject(value))
    return entriesMeant(reading, path, [withTexts(inner.valueType, value), () => inner.valueType])
  return scalarMeant(reading, path, [schema, value])
}

/**
 * Handles a key without a value, such as a section that is entirely commented out. Returning undefined omits
 * it.
 */
const emptyMeant = (reading: Reading, path: Path, schema: unknown): unknown => {
  if (schema === undefined) return null
  if (kindOf(schema) === 'object') return {}
  if (path.length === 1 && kindOf(schema) !== 'string')
    reading.understood.push({ path, typed: null, read: null })
  return undefined
}

const meant = (reading: Reading, path: Path, [schema, value]: readonly [unknown, unknown]): unknown => {
  if (value === null) return emptyMeant(reading, path, schema)
  if (path.length === 2 && OPTIONS.includes(String(path[0])))
    return optionMeant(String(path[1]), value, sourceAt(reading, path))
  const name = path.map((key) => (typeof key === 'number' ? '*' : String(key))).join('.')
  const read = shorthandMeant(name, value)
  if (read !== value) reading.understood.push({ path, typed: value, read })
  return partsMeant(reading, path, [unwrapped(schema), read])
}

/**
 * Normalizes fields that are unambiguous but not in the schema's form, such as `"3"` for a number, one value
 * for a list, or `role=server` for labels. Valid fields stay unchanged.
 */
export const readAsMeant = (
  source: Source,
): { readonly value: unknown; readonly understood: readonly Understood[] } => {
  const reading: Reading = { typed: new Map(typedIn(source.doc.contents, [])), understood: [] }
  const value: unknown = source.doc.toJS({ maxAliasCount: 0 })
  return {
    value: value === null ? null : meant(reading, [], [ClusterSpecSchema, value]),
    understood: reading.understood,
  }
}
