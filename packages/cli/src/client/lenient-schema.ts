import * as z from 'zod'
import { isKnownMessageCode, type Message, MessageSchema, once } from '@drover/protocol'

type Schema = z.core.$ZodType

/**
 * A state or code from a newer coordinator that this CLI doesn't know. It is printed verbatim, so only safe
 * characters are allowed.
 */
const UnknownValueSchema = z.string().regex(/^[\w.:/+ -]{1,100}$/)

/**
 * Parses a message from the coordinator. If this CLI knows the message's code, it drops the coordinator's
 * text and formats the message itself. Otherwise it keeps that text.
 */
const LenientMessageSchema = z
  .object({
    code: UnknownValueSchema,
    args: z.record(z.string(), z.union([z.string(), z.number()])),
    text: z.string().optional(),
    nextStep: z.string().optional(),
  })
  .transform(
    (message) =>
      (isKnownMessageCode(message.code) ? { code: message.code, args: message.args } : message) as Message,
  )

/** The keys under which zod's wrapper and collection definitions hold nested schemas. */
const INNER_SCHEMA_KEYS = ['innerType', 'element', 'valueType', 'in', 'out', 'options', 'items'] as const

const loosenInner = (def: object): object =>
  Object.fromEntries(
    INNER_SCHEMA_KEYS.flatMap((key) => {
      const inner = (def as Partial<Record<string, Schema | Schema[]>>)[key]
      return inner === undefined ? [] : [[key, Array.isArray(inner) ? inner.map(loosen) : loosen(inner)]]
    }),
  )

/** Uses a getter, so that an object's fields are loosened only if the response contains that object. */
const loosenObject = (schema: z.ZodObject): z.ZodObject => {
  const loosenShape = once(() =>
    Object.fromEntries(Object.entries<Schema>(schema.shape).map(([name, field]) => [name, loosen(field)])),
  )
  return new z.ZodObject({
    type: 'object',
    catchall: z.unknown(),
    get shape() {
      return loosenShape()
    },
  })
}

const lenientSchemaCache = new WeakMap<Schema, Schema>()

const loosen = (schema: Schema): Schema => lenientSchemaCache.getOrInsertComputed(schema, buildLoosened)

const buildLoosened = (schema: Schema): Schema => {
  if (schema === MessageSchema) return LenientMessageSchema
  if (schema instanceof z.ZodEnum) return z.union([schema, UnknownValueSchema])
  if (schema instanceof z.ZodLazy) return z.lazy(() => loosen(schema.unwrap()))
  if (schema instanceof z.ZodObject) return loosenObject(schema)
  if (schema instanceof z.ZodDiscriminatedUnion)
    return z.union([
      ...schema.options.map(loosen),
      z.looseObject({ [schema.def.discriminator]: UnknownValueSchema }),
    ])
  if (schema instanceof z.ZodRecord && schema.keyType instanceof z.ZodEnum)
    return z.record(UnknownValueSchema, loosen(schema.valueType))
  const inner = loosenInner(schema._zod.def)
  return Object.keys(inner).length === 0 ? schema : z.clone(schema, { ...schema._zod.def, ...inner })
}

/**
 * Loosens a response schema so that it accepts responses from a newer coordinator: unknown fields, states and
 * codes pass through. Everything else is still validated.
 */
export const toLenientSchema = <T>(schema: z.ZodType<T>): z.ZodType<T> => loosen(schema) as z.ZodType<T>
