import * as z from 'zod'
import { isKnownCode, type Said, SaidSchema } from '@drover/protocol'

type Schema = z.core.$ZodType

/**
 * A state or code that this version doesn't know. It is printed verbatim, so only safe characters are
 * allowed.
 */
const NewValueSchema = z.string().regex(/^[\w.:/+ -]{1,100}$/)

/** Keeps the coordinator's text for a message only if this version doesn't know the message's code. */
const MessageSchema = z
  .object({
    code: NewValueSchema,
    args: z.record(z.string(), z.union([z.string(), z.number()])),
    text: z.string().optional(),
    nextStep: z.string().optional(),
  })
  .transform(
    (message) => (isKnownCode(message.code) ? { code: message.code, args: message.args } : message) as Said,
  )

/** The keys under which zod's wrapper and collection definitions hold nested schemas. */
const INNER = ['innerType', 'element', 'valueType', 'in', 'out', 'options', 'items'] as const

const openInner = (def: object): object =>
  Object.fromEntries(
    INNER.flatMap((key) => {
      const inner = (def as Partial<Record<string, Schema | Schema[]>>)[key]
      return inner === undefined ? [] : [[key, Array.isArray(inner) ? inner.map(open) : open(inner)]]
    }),
  )

const open = (schema: Schema): Schema => {
  if (schema === SaidSchema) return MessageSchema
  if (schema instanceof z.ZodEnum) return z.union([schema, NewValueSchema])
  if (schema instanceof z.ZodLazy) return z.lazy(() => open(schema.unwrap()))
  if (schema instanceof z.ZodObject)
    return z.looseObject(
      Object.fromEntries(
        Object.entries(schema.shape as z.ZodRawShape).map(([name, field]) => [name, open(field)]),
      ),
    )
  if (schema instanceof z.ZodDiscriminatedUnion)
    return z.union([
      ...schema.options.map(open),
      z.looseObject({ [schema.def.discriminator]: NewValueSchema }),
    ])
  if (schema instanceof z.ZodRecord && schema.keyType instanceof z.ZodEnum)
    return z.record(NewValueSchema, open(schema.valueType))
  const inner = openInner(schema._zod.def)
  return Object.keys(inner).length === 0 ? schema : z.core.clone(schema, { ...schema._zod.def, ...inner })
}

/**
 * Loosens a response schema so that it accepts responses from a newer coordinator: unknown fields, states and
 * codes pass through. Everything else is still validated.
 */
export const openSchema = <T>(schema: z.ZodType<T>): z.ZodType<T> => open(schema) as z.ZodType<T>
