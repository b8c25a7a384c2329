import * as z from 'zod'
import { isObject } from '../../base/json.ts'
import { type ClusterSpec, ClusterSpecSchema } from '../../resources/cluster-spec.ts'
import { childSchema, unwrapSchema, unwrapToObject } from '../parse/schema-keys.ts'
import { expandShorthand } from './shorthands.ts'

const isDefault = (schema: unknown, value: unknown): boolean =>
  schema instanceof z.ZodType && JSON.stringify(schema.safeParse(undefined).data) === JSON.stringify(value)

const omitDefaults = (schema: unknown, value: unknown): unknown => {
  if (Array.isArray(value))
    return value.map((item) => omitDefaults(childSchema(unwrapSchema(schema), 0), item))
  const parent = unwrapToObject(schema)
  if (!(parent instanceof z.ZodObject) || !isObject(value)) return value
  return Object.fromEntries(
    Object.entries(value)
      .filter(([key, field]) => !isDefault(childSchema(parent, key), field))
      .map(([key, field]) => [key, omitDefaults(childSchema(parent, key), field)]),
  )
}

/** Returns a section of a spec as users write it: without its defaults, and as `true` if nothing else is left. */
export const shortenSection = (name: keyof ClusterSpec, value: unknown): unknown => {
  const schema = ClusterSpecSchema.shape[name]
  const short = isObject(value) && isDefault(schema, value) ? {} : omitDefaults(schema, value)
  return JSON.stringify(short) === JSON.stringify(expandShorthand(name, true)) ? true : short
}

/** Returns a spec as users write it: without its defaults, and without a count beside the servers' names. */
export const shortenSpec = (spec: ClusterSpec): unknown =>
  omitDefaults(
    ClusterSpecSchema,
    spec.servers.names === undefined ? spec : { ...spec, servers: { ...spec.servers, count: 1 } },
  )
