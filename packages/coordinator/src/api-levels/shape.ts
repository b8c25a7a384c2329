/** What a released client accepts at one place of an answer: the part of JSON Schema that conversion needs. */
export type Shape =
  | 'any'
  | 'null'
  | 'boolean'
  | 'number'
  /** A message: a code of `Level.codes`, and its arguments. */
  | 'message'
  | 'string'
  | { readonly kind: 'ref'; readonly name: string }
  | { readonly kind: 'enum'; readonly values: readonly unknown[] }
  | { readonly kind: 'text'; readonly pattern?: string; readonly max?: number }
  | { readonly kind: 'list'; readonly of: Shape; readonly max?: number }
  | { readonly kind: 'record'; readonly keys: Shape; readonly of: Shape }
  | { readonly kind: 'union'; readonly of: readonly Shape[] }
  | ObjectShape

/** An object that refuses other fields than these. */
export type ObjectShape = {
  readonly kind: 'object'
  readonly fields: Readonly<Record<string, Shape>>
  readonly optional?: readonly string[]
  readonly defaults?: Readonly<Record<string, unknown>>
}

/** A closed API level, as `scripts/gen-api-level.ts` writes it from the openapi.json of its release. */
export type Level = {
  readonly level: number
  /** The message codes that its clients know. */
  readonly codes: readonly string[]
  readonly schemas: Readonly<Record<string, Shape>>
  /** By `routeKey`: the answer of a route, or one event of its stream. */
  readonly routes: Readonly<Record<string, Shape>>
}

/** Method and path of a route without the names of its parameters: `GET /api/v1/hosts/*`. */
export const routeKey = (method: string, path: string): string =>
  `${method.toUpperCase()} ${path.replaceAll(/:\w+|\{\w+\}/g, '*')}`
