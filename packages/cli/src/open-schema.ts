import * as z from 'zod'
import { isKnownCode, type Said, SaidSchema } from '@drover/protocol'

type Schema = z.core.$ZodType

/** A state or code that this version doesn't know. It is printed as it is, so it must be plain. */
const NewValueSchema = z.string().regex(/^[\w.:/+ -]{1,100}$/)

/** The coordinator's text is kept only where this version has none of its own. */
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

/** Where the definitions of zod's wrappers and collections keep other schemas. */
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
 * The schema of an answer, opened for a newer coordinator: unknown fields pass through, and so do unknown
 * states and codes. Everything else is checked as before.
 */
export const openSchema = <T>(schema: z.ZodType<T>): z.ZodType<T> => open(schema) as z.ZodType<T>
