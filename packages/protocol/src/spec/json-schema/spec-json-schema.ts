import * as z from 'zod'
import { ClusterSpecSchema } from '../../resources/cluster-spec.ts'
import {
  BOOLEAN_SCHEMA,
  type SchemaNode,
  withoutKeywords,
  withTypes,
  WRITTEN_FORMS,
} from './written-forms.ts'

const mapValues = <A, B>(all: Readonly<Record<string, A>>, map: (one: A, key: string) => B) =>
  Object.fromEntries(Object.entries(all).map(([key, one]) => [key, map(one, key)]))

const hasType = ({ type }: SchemaNode, name: string): boolean => [type].flat().includes(name)

/**
 * Adds what `normalizeSpec` accepts for any field: a quoted number, `yes` or `no` for a boolean, or one item
 * in place of a list.
 */
const withLooseTypes = (node: SchemaNode): SchemaNode => {
  if (node.type === 'integer') return { ...withTypes(node, 'string'), pattern: '^\\d+$' }
  if (node.type === 'boolean') return { ...node, ...BOOLEAN_SCHEMA }
  if (node.type !== 'array' || node.items === undefined) return node
  const item = withoutKeywords(node.items, 'description', 'properties', 'required', 'additionalProperties')
  return { ...withTypes(node, 'string', 'integer'), if: { type: ['array', 'null'] }, else: item }
}

/** A key without a value counts as omitted, as when a whole section is commented out. */
const withEmptyValue = (node: SchemaNode): SchemaNode =>
  hasType(node, 'object') || hasType(node, 'array') ? withTypes(node, 'null') : node

const asSentence = ({ description, ...node }: SchemaNode): SchemaNode => {
  if (description === undefined) return node
  // Names such as k3s, etcd and true keep their case.
  const text = description.replace(/^(?!k3s|true|metallb|cert-manager)./, (first) => first.toUpperCase())
  return { description: `${text}.`, ...node }
}

const withWrittenChildren = (node: SchemaNode, path: readonly string[]): SchemaNode => {
  const { properties, items, additionalProperties: values, required = [] } = node
  const child = (one: SchemaNode, key: string): SchemaNode => toWritten(one, [...path, key])
  const field = (one: SchemaNode, key: string): SchemaNode =>
    (required as readonly string[]).includes(key) ? child(one, key) : withEmptyValue(child(one, key))
  return {
    ...node,
    ...(properties === undefined ? {} : { properties: mapValues(properties, field) }),
    ...(items === undefined ? {} : { items: child(items, '*') }),
    ...(typeof values === 'object' ? { additionalProperties: child(values, '*') } : {}),
  }
}

const toWritten = (strict: SchemaNode, path: readonly string[]): SchemaNode => {
  // zod's formats, such as cidrv4, aren't standard, and each comes with a pattern.
  const node = withoutKeywords(strict, 'format')
  const formed = WRITTEN_FORMS[path.join('.')]?.(node) ?? node
  const isLabelValue = /(?:labels|select)\.\*$/.test(path.join('.'))
  const loose = isLabelValue ? withTypes(formed, 'number', 'boolean', 'null') : formed
  return asSentence(withLooseTypes(withWrittenChildren(loose, path)))
}

/**
 * Generates the JSON Schema of a spec as people write it, with short forms and version aliases. It finds
 * unknown fields and wrong values; rules that involve several fields are left to `drover validate`.
 */
export const specJsonSchema = (): SchemaNode => {
  const { shape } = ClusterSpecSchema
  const strict = z.toJSONSchema(z.strictObject(shape), { target: 'draft-7', io: 'input', reused: 'inline' })
  return {
    $schema: strict.$schema,
    title: 'Drover cluster spec',
    ...toWritten({ description: 'the desired state of one k3s cluster', ...(strict as SchemaNode) }, []),
  }
}

/** The schema as the content of its file. */
export const specJsonSchemaText = (): string => `${JSON.stringify(specJsonSchema(), null, 2)}\n`
