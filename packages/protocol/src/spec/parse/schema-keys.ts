import * as z from 'zod'
import type { SpecPath } from '../errors/spec-error.ts'

/** Returns the schema inside `optional`, `nullable`, `default` and `prefault` wrappers. */
export const unwrapSchema = (schema: unknown): unknown =>
  schema instanceof z.ZodOptional ||
  schema instanceof z.ZodNullable ||
  schema instanceof z.ZodDefault ||
  schema instanceof z.ZodPrefault
    ? unwrapSchema(schema.unwrap())
    : schema

/** Unwraps a schema and, if it is a union, returns its object branch. */
export const unwrapToObject = (schema: unknown): unknown => {
  const inner = unwrapSchema(schema)
  return inner instanceof z.ZodUnion ? inner.options.find((option) => option instanceof z.ZodObject) : inner
}

export const childSchema = (schema: unknown, key: PropertyKey): unknown => {
  if (schema instanceof z.ZodObject) return (schema.shape as Record<PropertyKey, unknown>)[key]
  if (schema instanceof z.ZodRecord) return schema.valueType
  return schema instanceof z.ZodArray ? schema.element : undefined
}

const schemaAt = (schema: unknown, path: SpecPath): unknown =>
  path.reduce<unknown>((inner, key) => unwrapToObject(childSchema(inner, key)), unwrapToObject(schema))

/** Returns the keys that the schema allows at a path. Empty if there is no object at that path. */
export const schemaKeysAt = (schema: unknown, path: SpecPath): readonly string[] => {
  const found = schemaAt(schema, path)
  return found instanceof z.ZodObject ? Object.keys(found.shape) : []
}

/** True if the field at a path is a number that needn't be whole. zod's issue for a text doesn't say. */
export const allowsFractionAt = (schema: unknown, path: SpecPath): boolean => {
  const found = schemaAt(schema, path)
  return found instanceof z.ZodNumber && found.format === null
}
