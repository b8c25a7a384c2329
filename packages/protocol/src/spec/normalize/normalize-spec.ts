import { isMap, isScalar, isSeq } from 'yaml'
import * as z from 'zod'
import { ClusterSpecSchema } from '../../resources/cluster-spec.ts'
import type { SpecPath, YamlSource } from '../errors/spec-error.ts'
import { unwrapSchema, unwrapToObject } from '../parse/schema-keys.ts'
import { normalizeOptions } from './normalize-option.ts'
import { expandShorthand, normalizeBoolean } from './shorthands.ts'
import { isObject } from '../../base/json.ts'

/** A field that was written in a shorthand or alternative form, and its normalized value. */
export type NormalizedField = { readonly path: SpecPath; readonly typed: unknown; readonly read: unknown }

/** `typed` has the original text of each number, boolean and null, keyed by its path as JSON. */
type NormalizeContext = {
  readonly typed: ReadonlyMap<string, string | undefined>
  readonly understood: NormalizedField[]
}

const OPTION_SECTIONS = /^(?:options|serverOptions|agentOptions|nodes\.[^.]+\.options)$/

const kindOf = (schema: unknown): string => (schema instanceof z.ZodType ? schema.def.type : '')

/**
 * Collects the text as typed of every non-string scalar. It uses one pass, because each look-up in the
 * document scans all keys of a section.
 */
const sourceTextsIn = (node: unknown, path: SpecPath): readonly (readonly [string, string | undefined])[] => {
  if (isSeq(node)) return node.items.flatMap((item, at) => sourceTextsIn(item, [...path, at]))
  if (isMap(node)) return node.items.flatMap(({ key, value }) => sourceTextsIn(value, [...path, String(key)]))
  return isScalar(node) && typeof node.value !== 'string' ? [[JSON.stringify(path), node.source]] : []
}

const sourceAt = ({ typed }: NormalizeContext, path: SpecPath): string | null =>
  typed.get(JSON.stringify(path)) ?? null

const listOf = (value: unknown): readonly unknown[] => {
  if (Array.isArray(value)) return value.filter((one) => one !== null)
  return typeof value === 'string' ? value.split(/[\s,]+/).filter((word) => word !== '') : [value]
}

/** `010` could be 8 or 10, so it stays a string. */
const normalizeNumber = (value: unknown, source: string | null): unknown => {
  const text = typeof value === 'string' ? value : (source ?? '')
  if (/^0\d/.test(text) && Number.parseInt(text, 8) !== Number(text)) return text
  return typeof value === 'string' && /^-?(?:\d{1,9}|\d{0,9}\.\d{1,9})$/.test(value) ? Number(value) : value
}

const acceptsNumber = (schema: unknown): boolean =>
  schema instanceof z.ZodUnion ? schema.options.some(acceptsNumber) : kindOf(schema) === 'number'

const normalizeScalar = (
  context: NormalizeContext,
  path: SpecPath,
  [schema, value]: readonly [unknown, unknown],
): unknown => {
  const kind = kindOf(schema)
  if (kind === 'string') return typeof value === 'string' ? value : (sourceAt(context, path) ?? value)
  if (kind === 'boolean') return normalizeBoolean(value)
  if (acceptsNumber(schema)) return normalizeNumber(value, sourceAt(context, path))
  if (!(schema instanceof z.ZodEnum) || typeof value !== 'string') return value
  return schema.options.find((one) => String(one).toLowerCase() === value.toLowerCase()) ?? value
}

const normalizeEntries = (
  context: NormalizeContext,
  path: SpecPath,
  [value, schemaOf]: readonly [Readonly<Record<string, unknown>>, (key: string) => unknown],
): unknown =>
  Object.fromEntries(
    Object.entries(value).flatMap(([key, one]) => {
      const read = normalizeValue(context, [...path, key], [schemaOf(key), one])
      return read === undefined ? [] : [[key, read]]
    }),
  )

/** A label without a value gets the empty string. */
const withEmptyStrings = (schema: unknown, value: Readonly<Record<string, unknown>>): typeof value =>
  kindOf(schema) === 'string'
    ? Object.fromEntries(Object.entries(value).map(([key, one]) => [key, one ?? '']))
    : value

const normalizeChildren = (
  context: NormalizeContext,
  path: SpecPath,
  [schema, value]: readonly [unknown, unknown],
): unknown => {
  if (schema instanceof z.ZodArray)
    return listOf(value).map((one, at) => normalizeValue(context, [...path, at], [schema.element, one]))
  const inner = unwrapToObject(schema)
  if (inner instanceof z.ZodObject && isObject(value)) {
    const shape = inner.shape as Readonly<Record<string, unknown>>
    return normalizeEntries(context, path, [
      value,
      (key) => (Object.hasOwn(shape, key) ? shape[key] : undefined),
    ])
  }
  if (inner instanceof z.ZodRecord && isObject(value))
    return normalizeEntries(context, path, [withEmptyStrings(inner.valueType, value), () => inner.valueType])
  return normalizeScalar(context, path, [schema, value])
}

/**
 * Handles a key without a value, such as a section that is entirely commented out. Returning undefined omits
 * it.
 */
const normalizeEmpty = (context: NormalizeContext, path: SpecPath, schema: unknown): unknown => {
  if (schema === undefined) return null
  if (['object', 'nullable'].includes(kindOf(schema))) return {}
  if (path.length === 1 && kindOf(schema) !== 'string')
    context.understood.push({ path, typed: null, read: null })
  return undefined
}

const normalizeValue = (
  context: NormalizeContext,
  path: SpecPath,
  [schema, value]: readonly [unknown, unknown],
): unknown => {
  // Helm reads null as the removal of a default.
  if (path[0] === 'addons' && path.length > 3 && path[2] === 'values') return value
  if (value === null) return normalizeEmpty(context, path, schema)
  if (isObject(value) && OPTION_SECTIONS.test(path.join('.')))
    return normalizeOptions(value, (key) => sourceAt(context, [...path, key]))
  const name = path.map((key) => (typeof key === 'number' ? '*' : String(key))).join('.')
  const read = expandShorthand(name, value)
  // `true` is the usual way to turn on a feature that also takes settings, so it needs no note.
  if (read !== value && value !== true) context.understood.push({ path, typed: value, read })
  return normalizeChildren(context, path, [unwrapSchema(schema), read])
}

/**
 * Normalizes fields that are unambiguous but not in the schema's form, such as `"3"` for a number, one value
 * for a list, or `role=server` for labels. Valid fields stay unchanged.
 */
export const normalizeSpec = (
  source: YamlSource,
): { readonly value: unknown; readonly understood: readonly NormalizedField[] } => {
  const context: NormalizeContext = { typed: new Map(sourceTextsIn(source.doc.contents, [])), understood: [] }
  const value: unknown = source.doc.toJS({ maxAliasCount: 0 })
  return {
    value: value === null ? null : normalizeValue(context, [], [ClusterSpecSchema, value]),
    understood: context.understood,
  }
}
