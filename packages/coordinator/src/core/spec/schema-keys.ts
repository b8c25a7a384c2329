import * as z from 'zod'
import type { Path } from './fault.ts'

/** Returns the schema inside `optional`, `default` and `prefault` wrappers. */
export const unwrapped = (schema: unknown): unknown =>
  schema instanceof z.ZodOptional || schema instanceof z.ZodDefault || schema instanceof z.ZodPrefault
    ? unwrapped(schema.unwrap())
    : schema

/** Unwraps a schema and, if it is a union, returns its object branch. */
export const bare = (schema: unknown): unknown => {
  const inner = unwrapped(schema)
  return inner instanceof z.ZodUnion ? inner.options.find((option) => option instanceof z.ZodObject) : inner
}

const below = (schema: unknown, key: PropertyKey): unknown => {
  if (schema instanceof z.ZodObject) return (schema.shape as Record<PropertyKey, unknown>)[key]
  return schema instanceof z.ZodArray ? schema.element : undefined
}

/** Returns the keys that the schema allows at a path. Empty if there is no object at that path. */
export const keysAt = (schema: unknown, path: Path): readonly string[] => {
  const found = path.reduce<unknown>((inner, key) => bare(below(inner, key)), bare(schema))
  return found instanceof z.ZodObject ? Object.keys(found.shape) : []
}
