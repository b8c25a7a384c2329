import { EventSchema, ProblemSchema, type Route, ROUTE_NAMES, ROUTES } from '@drover/protocol'
import { describe, expect, it } from 'vitest'
import * as z from 'zod'
import { FROZEN_API_LEVELS } from './index.ts'
import { nearestOlderValue } from './converter.ts'
import { type FrozenApiLevel, type ObjectShape, routeKey, type ResponseShape } from './shape.ts'

// These tests compare the current response schemas with those of each older API level. They work on schemas,
// so a new value is caught without an example response.

/** A spec may omit this, but an approved one always has it. */
const FILLED_BY_PLANNER = /\.spec\.firewall\.admins$/

type Schema = {
  readonly type?: string | string[]
  readonly $ref?: string
  readonly anyOf?: readonly Schema[]
  readonly oneOf?: readonly Schema[]
  readonly enum?: readonly string[]
  readonly items?: Schema
  readonly properties?: Readonly<Record<string, Schema>>
  readonly required?: readonly string[]
  readonly additionalProperties?: Schema | boolean
  readonly $defs?: Readonly<Record<string, Schema>>
}
type Location = { readonly level: FrozenApiLevel; readonly root: Schema; readonly path: string }

const currentVariants = (schema: Schema, root: Schema): readonly Schema[] =>
  schema.$ref === undefined
    ? ((schema.anyOf ?? schema.oneOf)?.flatMap((member) => currentVariants(member, root)) ?? [schema])
    : currentVariants(root.$defs?.[schema.$ref.replace('#/$defs/', '')] ?? {}, root)

const oldVariants = (shape: ResponseShape, level: FrozenApiLevel): readonly ResponseShape[] => {
  if (typeof shape === 'string') return [shape]
  if (shape.kind === 'ref') return oldVariants(level.schemas[shape.name] ?? 'any', level)
  return shape.kind === 'union' ? shape.of.flatMap((member) => oldVariants(member, level)) : [shape]
}

const inObject = (now: Schema, old: ObjectShape, at: Location): string[] =>
  Object.entries(old.fields).flatMap(([name, shape]) => {
    const field = now.properties?.[name]
    const path = `${at.path}.${name}`
    if (
      !FILLED_BY_PLANNER.test(path) &&
      old.optional?.includes(name) !== true &&
      now.required?.includes(name) !== true
    )
      return `${path} must always be in the answer`
    return field === undefined ? [] : findGaps(field, shape, { ...at, path })
  })

const inEnum = (
  { enum: values = [] }: Schema,
  accepted: ReadonlySet<unknown>,
  { path }: Location,
): string[] =>
  values
    .filter((value) => !accepted.has(value) && nearestOlderValue(value, accepted) === undefined)
    .map(
      (value) =>
        `${path}: add "${value}" to the nearest values in converter.ts, with one of ${[...accepted].join(', ')}`,
    )

const inMember = (now: Schema, old: ResponseShape, at: Location): string[] => {
  if (typeof old === 'string') return []
  if (old.kind === 'object') return now.properties === undefined ? [] : inObject(now, old, at)
  if (old.kind !== 'list' && old.kind !== 'record') return []
  const inner = old.kind === 'list' ? now.items : now.additionalProperties
  return typeof inner === 'object' ? findGaps(inner, old.of, { ...at, path: `${at.path}[]` }) : []
}

/**
 * Lists the values that the current schema allows at a path but that can't be converted to the older API
 * level.
 */
const findGaps = (schema: Schema, shape: ResponseShape, at: Location): string[] => {
  const old = oldVariants(shape, at.level)
  const accepted = new Set(
    old.flatMap((one) => (typeof one === 'object' && one.kind === 'enum' ? one.values : [])),
  )
  return currentVariants(schema, at.root).flatMap((now) => {
    if ([now.type].flat().includes('null') && !old.includes('null') && !old.includes('any'))
      return `${at.path} must not be null`
    if (now.enum !== undefined) return accepted.size === 0 ? [] : inEnum(now, accepted, at)
    // It is enough that the value can be fully converted to one member of the older union.
    const each = old.filter((one) => one !== 'null').map((one) => inMember(now, one, at))
    return each.some((found) => found.length === 0) ? [] : each.flat()
  })
}

const gapsOf = (
  answer: z.ZodType,
  shape: ResponseShape,
  { level, path }: Omit<Location, 'root'>,
): string[] => {
  const root = z.toJSONSchema(answer, { unrepresentable: 'any' }) as Schema
  return findGaps(root, shape, { level, root, path })
}

describe.each(FROZEN_API_LEVELS)('API level $level', (level) => {
  it('every state, code and required field of every response can be converted to the older API level', () => {
    const found = ROUTE_NAMES.flatMap((name) => {
      const route: Route = ROUTES[name]
      const { method, path, response = name === 'event.follow' ? EventSchema : undefined } = route
      const shape = level.routes[routeKey(method, path)]
      return response === undefined || shape === undefined
        ? []
        : gapsOf(response, shape, { level, path: name })
    })
    const ofErrors = gapsOf(ProblemSchema, { kind: 'ref', name: 'Problem' }, { level, path: 'Problem' })
    expect([...found, ...ofErrors]).toEqual([])
  })

  it('every route of the older API level is still served', () => {
    const served = Object.values<Route>(ROUTES).map(({ method, path }) => routeKey(method, path))
    expect(Object.keys(level.routes).filter((key) => !served.includes(key))).toEqual([])
  })

  it('the compatibility check detects an unmapped state and a missing or newly nullable field', () => {
    const later = z.object({ status: z.enum(['ok', 'sleepy']), version: z.string().nullable() })
    expect(gapsOf(later, { kind: 'ref', name: 'Health' }, { level, path: 'health' }).slice(0, 3)).toEqual([
      'health.status: add "sleepy" to the nearest values in converter.ts, with one of ok, degraded',
      'health.version must not be null',
      'health.epoch must always be in the answer',
    ])
  })
})
