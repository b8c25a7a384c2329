import * as z from 'zod'
import { type Message, isObject } from '@drover/protocol'

/**
 * Builds the schema of a stored object. The compiler requires every mandatory field of `T`, and unknown
 * fields are kept.
 */
export const storedObjectSchema = <T>(fields: { readonly [K in keyof T]: z.ZodType }): z.ZodType<T> =>
  z.looseObject(fields as z.ZodRawShape) as z.ZodType<T>

/** Builds the schema of a stored union discriminated by `kind`, from the other fields of each kind. */
export const storedUnionSchema = <T extends { readonly kind: string }>(kinds: {
  readonly [K in T['kind']]: z.ZodRawShape
}): z.ZodType<T> => {
  const options = Object.entries<z.ZodRawShape>(kinds).map(([kind, fields]) =>
    z.looseObject({ kind: z.literal(kind), ...fields }),
  )
  return z.discriminatedUnion('kind', options as unknown as [z.ZodObject]) as unknown as z.ZodType<T>
}

/** Builds the schema of a stored object whose values all have one schema. */
export const storedMapSchema = <T>(value: z.ZodType<T>): z.ZodType<Record<string, T>> =>
  z.record(z.string(), value)

/** An object of stored JSON, before it is validated. */
export type JsonFields = Readonly<Record<string, unknown>>

/** Accepts any object without copying it. Its reader checks the fields or passes them on unchanged. */
export const AnyObjectSchema: z.ZodType = z.custom(isObject, 'expected an object')

export const StringListSchema: z.ZodType<string[]> = z.array(z.string())

/**
 * The schema of a stored message. Any code is accepted, because old rows may use codes that Drover no longer
 * defines.
 */
export const StoredMessageSchema: z.ZodType<Message> = storedObjectSchema<Message>({
  code: z.string(),
  args: AnyObjectSchema,
})
