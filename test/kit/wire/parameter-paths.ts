import * as z from 'zod'

type Schema = {
  readonly properties?: Readonly<Record<string, Schema>>
  readonly items?: Schema
  readonly anyOf?: readonly Schema[]
  readonly oneOf?: readonly Schema[]
  readonly enum?: readonly unknown[]
}

const pathsIn = (
  { properties = {}, items, anyOf = [], oneOf = [], ...rest }: Schema,
  at: string,
): string[] => [
  ...Object.entries(properties).flatMap(([name, inner]) => [
    `${at}.${name}`,
    ...pathsIn(inner, `${at}.${name}`),
  ]),
  ...[...anyOf, ...oneOf, ...(items === undefined ? [] : [items])].flatMap((inner) => pathsIn(inner, at)),
  ...(rest.enum ?? []).map((value) => `${at}=${String(value)}`),
]

/** Lists each field and enum value of a step's parameters, such as `ruleset.outside` and `role=server`. */
export const parameterPaths = (params: z.ZodType): string[] => {
  const schema = z.toJSONSchema(params, { io: 'input', unrepresentable: 'any' }) as Schema
  return [...new Set(pathsIn(schema, ''))].map((path) => path.slice(1))
}
