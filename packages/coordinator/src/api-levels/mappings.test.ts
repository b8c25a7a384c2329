import { EventSchema, ProblemSchema, type Route, ROUTE_NAMES, ROUTES, SHAPES } from '@drover/protocol'
import { describe, expect, it } from 'vitest'
import * as z from 'zod'
import { CLOSED_LEVELS } from './index.ts'
import { nearestValue } from './nearest.ts'
import { type Level, type ObjectShape, routeKey, type Shape } from './shape.ts'

// Compares the current schemas with each closed API level, so no example of a new value is needed.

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
type Place = { readonly level: Level; readonly root: Schema; readonly path: string }

const nowAt = (schema: Schema, root: Schema): readonly Schema[] =>
  schema.$ref === undefined
    ? ((schema.anyOf ?? schema.oneOf)?.flatMap((member) => nowAt(member, root)) ?? [schema])
    : nowAt(root.$defs?.[schema.$ref.replace('#/$defs/', '')] ?? {}, root)

const thenAt = (shape: Shape, level: Level): readonly Shape[] => {
  if (typeof shape === 'string') return [shape]
  if (shape.kind === 'ref') return thenAt(level.schemas[shape.name] ?? 'any', level)
  return shape.kind === 'union' ? shape.of.flatMap((member) => thenAt(member, level)) : [shape]
}

const inObject = (now: Schema, then: ObjectShape, place: Place): string[] =>
  Object.entries(then.fields).flatMap(([name, shape]) => {
    const [field, path] = [now.properties?.[name], `${place.path}.${name}`]
    if (then.optional?.includes(name) !== true && now.required?.includes(name) !== true)
      return `${path} must always be in the answer`
    return field === undefined ? [] : gaps(field, shape, { ...place, path })
  })

const inEnum = ({ enum: values = [] }: Schema, accepted: ReadonlySet<unknown>, { path }: Place): string[] =>
  values
    .filter((value) => !accepted.has(value) && nearestValue(value, accepted) === undefined)
    .map(
      (value) => `${path}: add "${value}" to NEAREST in nearest.ts, with one of ${[...accepted].join(', ')}`,
    )

const inMember = (now: Schema, then: Shape, place: Place): string[] => {
  if (typeof then === 'string') return []
  if (then.kind === 'object') return now.properties === undefined ? [] : inObject(now, then, place)
  if (then.kind !== 'list' && then.kind !== 'record') return []
  const inner = then.kind === 'list' ? now.items : now.additionalProperties
  return typeof inner === 'object' ? gaps(inner, then.of, { ...place, path: `${place.path}[]` }) : []
}

/** Lists the values that the current schema allows at a path but that have no older form. */
const gaps = (schema: Schema, shape: Shape, place: Place): string[] => {
  const then = thenAt(shape, place.level)
  const accepted = new Set(
    then.flatMap((one) => (typeof one === 'object' && one.kind === 'enum' ? one.values : [])),
  )
  return nowAt(schema, place.root).flatMap((now) => {
    if ([now.type].flat().includes('null') && !then.includes('null') && !then.includes('any'))
      return `${place.path} must not be null`
    if (now.enum !== undefined) return accepted.size === 0 ? [] : inEnum(now, accepted, place)
    // It is enough that one member of the older union has no gaps.
    const each = then.filter((one) => one !== 'null').map((one) => inMember(now, one, place))
    return each.some((found) => found.length === 0) ? [] : each.flat()
  })
}

const gapsOf = (answer: z.ZodType, shape: Shape, { level, path }: Omit<Place, 'root'>): string[] => {
  const root = z.toJSONSchema(answer, { unrepresentable: 'any' }) as Schema
  return gaps(root, shape, { level, root, path })
}

describe.each(CLOSED_LEVELS)('API level $level', (level) => {
  it('has an older form for every state, code and required field of every response', () => {
    const found = ROUTE_NAMES.flatMap((name) => {
      const { method, path }: Route = ROUTES[name]
      const { answer = name === 'event.follow' ? EventSchema : null } = SHAPES[name] as { answer?: z.ZodType }
      const shape = level.routes[routeKey(method, path)]
      return answer === null || shape === undefined ? [] : gapsOf(answer, shape, { level, path: name })
    })
    const ofErrors = gapsOf(ProblemSchema, { kind: 'ref', name: 'Problem' }, { level, path: 'Problem' })
    expect([...found, ...ofErrors]).toEqual([])
  })

  it('still has all its routes', () => {
    const served = Object.values<Route>(ROUTES).map(({ method, path }) => routeKey(method, path))
    expect(Object.keys(level.routes).filter((key) => !served.includes(key))).toEqual([])
  })

  it('the gap check detects an unmapped state and a missing or newly nullable field', () => {
    const later = z.object({ status: z.enum(['ok', 'sleepy']), version: z.string().nullable() })
    expect(gapsOf(later, { kind: 'ref', name: 'Health' }, { level, path: 'health' }).slice(0, 3)).toEqual([
      'health.status: add "sleepy" to NEAREST in nearest.ts, with one of ok, degraded',
      'health.version must not be null',
      'health.epoch must always be in the answer',
    ])
  })
})
