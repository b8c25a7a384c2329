import * as z from 'zod'

/** Whether a missing field that has a default is an error (`required`) or gets the default (`filled`). */
export type MissingDefaultMode = 'required' | 'filled'

type Definitions = {
  object: z.core.$ZodObjectDef
  array: z.core.$ZodArrayDef
  record: z.core.$ZodRecordDef
  union: z.core.$ZodUnionDef
  lazy: z.core.$ZodLazyDef
  optional: z.core.$ZodOptionalDef
  nullable: z.core.$ZodNullableDef
  readonly: z.core.$ZodReadonlyDef
  default: z.core.$ZodDefaultDef
  prefault: z.core.$ZodPrefaultDef
  string: unknown
  number: unknown
  unknown: unknown
}
type Convert = (schema: z.core.$ZodType) => z.ZodType
type Converter<D> = (definition: D, convert: Convert, defaults: MissingDefaultMode) => z.ZodType

/** An object's `overwrite` sets the defaults that depend on its other fields. */
const fillsDefaults = (check: z.core.$ZodCheck<never>): check is z.core.$ZodCheck<unknown> =>
  check._zod.def.check === 'overwrite'

const CONVERTERS: { readonly [K in keyof Definitions]: Converter<Definitions[K]> } = {
  object: ({ shape, checks = [] }, convert, defaults) =>
    z
      .looseObject(Object.fromEntries(Object.entries(shape).map(([key, field]) => [key, convert(field)])))
      .check(...(defaults === 'filled' ? checks.filter(fillsDefaults) : [])),
  array: ({ element }, convert) => z.array(convert(element)),
  record: ({ valueType }, convert) => z.record(z.string(), convert(valueType)),
  union: ({ options }, convert) => z.union(options.map((option) => convert(option))),
  lazy: ({ getter }, convert) => z.lazy(() => convert(getter())),
  optional: ({ innerType }, convert) => convert(innerType).optional(),
  nullable: ({ innerType }, convert) => convert(innerType).nullable(),
  readonly: ({ innerType }, convert) => convert(innerType),
  default: ({ innerType, defaultValue }, convert, defaults) =>
    defaults === 'filled' ? convert(innerType).default(defaultValue) : convert(innerType),
  prefault: ({ innerType, defaultValue }, convert, defaults) =>
    defaults === 'filled' ? convert(innerType).prefault(defaultValue) : convert(innerType),
  string: () => z.string(),
  number: () => z.number(),
  unknown: () => z.unknown(),
}

/**
 * Returns an input schema with only its types and fields: no limits, formats or refinements, and unknown
 * fields are kept. Stored data is checked against this, so a stricter input rule never makes it unreadable.
 */
export const lenientSchemaOf = <T>(schema: z.ZodType<T>, defaults: MissingDefaultMode): z.ZodType<T> => {
  const convert: Convert = (one) => {
    const { def } = one as z.ZodType
    if (!Object.hasOwn(CONVERTERS, def.type)) return one as z.ZodType
    return (CONVERTERS[def.type as keyof Definitions] as Converter<unknown>)(def, convert, defaults)
  }
  return convert(schema) as z.ZodType<T>
}
