import { once, type Said } from '@drover/protocol'
import { asOldMessage, nearestValue } from './nearest.ts'
import type { Level, ObjectShape, Shape } from './shape.ts'

/** Converts a value of the current API to what a client of an older level accepts. */
export type Convert = (value: unknown) => unknown

/**
 * Returned by a converter for a value that has no older form. The enclosing converter decides how to handle
 * it.
 */
const MISFIT = Symbol('misfit')

type Fields = Readonly<Record<string, unknown>>
type Compile = (shape: Shape) => Convert
type Of<K> = Extract<Shape, { readonly kind: K }>

const isObject = (value: unknown): value is Fields =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

const ofType =
  (type: string): Convert =>
  (value) =>
    typeof value === type ? value : MISFIT

const messageOf = ({ codes, level }: Level): Convert => {
  const known = new Set<unknown>(codes)
  return (value) => {
    if (!isObject(value)) return MISFIT
    const { code, args } = value
    return known.has(code) ? { code, args } : asOldMessage(value as Said, level)
  }
}

const enumOf = ({ values }: Of<'enum'>): Convert => {
  const accepted = new Set(values)
  return (value) => {
    if (accepted.has(value)) return value
    return typeof value === 'string' ? (nearestValue(value, accepted) ?? MISFIT) : MISFIT
  }
}

/** Truncates free text that exceeds the old limit. A name that the old pattern rejects has no older form. */
const textOf = ({ pattern, max = Infinity }: Of<'text'>): Convert => {
  if (pattern === undefined) return (value) => (typeof value === 'string' ? value.slice(0, max) : MISFIT)
  const matcher = new RegExp(pattern, pattern.includes(String.raw`\p{`) ? 'u' : '')
  return (value) => (typeof value === 'string' && value.length <= max && matcher.test(value) ? value : MISFIT)
}

const listOf = ({ of, max }: Of<'list'>, compile: Compile): Convert => {
  const item = compile(of)
  return (value) =>
    Array.isArray(value)
      ? value
          .map(item)
          .filter((converted) => converted !== MISFIT)
          .slice(0, max)
      : MISFIT
}

const recordOf = ({ keys, of }: Of<'record'>, compile: Compile): Convert => {
  const [key, item] = [compile(keys), compile(of)]
  return (value) =>
    isObject(value)
      ? Object.fromEntries(
          Object.entries(value)
            .map(([name, inner]) => [name, key(name) === name ? item(inner) : MISFIT] as const)
            .filter(([, converted]) => converted !== MISFIT),
        )
      : MISFIT
}

/**
 * Uses the first union member that accepts the value. If none does, falls back to null where that is allowed.
 */
const unionOf = ({ of }: Of<'union'>, compile: Compile): Convert => {
  const members = of.map(compile)
  const otherwise = of.includes('null') ? null : MISFIT
  return (value) => {
    for (const member of members) {
      const converted = member(value)
      if (converted !== MISFIT) return converted
    }
    return otherwise
  }
}

/**
 * Keeps only the known fields. A field with no older form is omitted or gets its default. A required field
 * stays unchanged, because a client error is better than a list that silently lacks a host or cluster.
 */
const objectOf = ({ fields, optional = [], defaults = {} }: ObjectShape, compile: Compile): Convert => {
  const known = Object.entries(fields).map(([name, shape]) => {
    const convert = compile(shape)
    const isRequired = !optional.includes(name)
    const field: Convert = (value) => {
      const converted = value === undefined ? MISFIT : convert(value)
      if (converted !== MISFIT) return converted
      return isRequired ? (defaults[name] ?? value) : undefined
    }
    return { name, field, isRequired }
  })
  return (value) => {
    if (!isObject(value)) return MISFIT
    const result: Record<string, unknown> = {}
    for (const { name, field, isRequired } of known) {
      const converted = field(value[name])
      if (converted !== undefined) result[name] = converted
      else if (isRequired) return MISFIT
    }
    return result
  }
}

const COMPOUND: {
  readonly [K in Exclude<Extract<Shape, object>['kind'], 'ref'>]: (shape: Of<K>, compile: Compile) => Convert
} = {
  enum: enumOf,
  text: textOf,
  list: listOf,
  record: recordOf,
  union: unionOf,
  object: objectOf,
}

/**
 * Returns a function that compiles an API level's shapes into converters. A top-level value with no older
 * form is returned unchanged.
 */
export const createCompiler = (level: Level): Compile => {
  const simple: Readonly<Record<Extract<Shape, string>, Convert>> = {
    any: (value) => value,
    null: (value) => (value === null ? null : MISFIT),
    boolean: ofType('boolean'),
    number: ofType('number'),
    string: ofType('string'),
    message: messageOf(level),
  }
  const named = new Map(
    Object.entries(level.schemas).map(([name, shape]) => [name, once(() => compile(shape))]),
  )
  const compile: Compile = (shape) => {
    if (typeof shape === 'string') return simple[shape]
    if (shape.kind === 'ref') return named.get(shape.name)?.() ?? simple.any
    return COMPOUND[shape.kind](shape as never, compile)
  }
  return (shape) => {
    const convert = compile(shape)
    return (value) => {
      const converted = convert(value)
      return converted === MISFIT ? value : converted
    }
  }
}
