import { type ErrorCode, ERRORS, formatMessage, type Message, once, remedyFor } from '@drover/protocol'
import { isAdvice, isInformationalFinding } from '@drover/protocol/summary'
import type { FrozenApiLevel, ObjectShape, ResponseShape } from './shape.ts'

/**
 * Maps each state or kind that an older API level lacks to the nearest older values, best first. The first
 * one that the client accepts for that field is sent. A test reports any new value that needs an entry.
 */
const FALLBACK_ENUM_VALUES: Readonly<Record<string, readonly string[]>> = {
  // A step's state: old clients see an abandoned step as failed.
  abandoned: ['failed'],
  // A paused run is shown to old clients as `asking` (needs attention): both need the operator, and `drover
  // retry` continues both.
  paused: ['asking'],
  // A rotation request is shown to old clients as a snapshot request, because a rotation begins with a
  // snapshot.
  rotate: ['snapshot'],
  // Maintenance requests are also shown as snapshot requests, because no nearer old kind is non-destructive.
  reboot: ['snapshot'],
  shutdown: ['snapshot'],
  drain: ['snapshot'],
  uncordon: ['snapshot'],
  'os-update': ['snapshot'],
  'restore-volumes': ['restore'],
  recover: ['restore'],
  // The role that can only plan is shown as the nearest one with fewer permissions.
  planner: ['viewer'],
  // Old clients see a cached Helm chart or restic as an image archive.
  chart: ['images'],
  restic: ['images'],
  // Old clients see a heartbeat channel as a webhook, because both send requests to a URL.
  heartbeat: ['webhook'],
}

/** The generic error code for each HTTP status. The message and remedy keep the details. */
const ERROR_BY_STATUS: Readonly<Record<number, ErrorCode>> = {
  401: 'auth.missing',
  403: 'auth.forbidden',
  404: 'resource.unknown',
  409: 'resource.conflict',
  410: 'resource.unknown',
  429: 'request.rate',
}

const generalError = (code: string): readonly string[] => {
  if (!Object.hasOwn(ERRORS, code)) return []
  const { status } = ERRORS[code as ErrorCode]
  return [ERROR_BY_STATUS[status] ?? (status < 500 ? 'request.invalid' : 'internal')]
}

/** Returns the accepted value nearest to a newer one, or undefined if there is none. */
export const nearestOlderValue = (value: string, accepted: ReadonlySet<unknown>): string | undefined =>
  (Object.hasOwn(FALLBACK_ENUM_VALUES, value) ? FALLBACK_ENUM_VALUES[value] : generalError(value))?.find(
    (older) => accepted.has(older),
  )

/**
 * Converts a message whose code an old client doesn't know. Old clients format messages from their own
 * templates, so the text is passed as an argument of a code that they know: `near.state` ("{state}"), or at
 * level 1 `order.sent` ("{kind} sent to {host}"). The real code and the plain text are in `args.code` and
 * `args.text`.
 */
const toMessageForOldClient = (message: Message, level: number): Message => {
  const next = remedyFor(message)
  const text =
    next === null || isInformationalFinding(message)
      ? formatMessage(message)
      : `${formatMessage(message)}; next: ${next}`
  const args = { code: message.code, text }
  return level === 1
    ? { code: 'order.sent', args: { kind: `${text} (as text`, host: 'an older client)', ...args } }
    : { code: 'near.state', args: { state: text, ...args } }
}

/** Converts a value of the current API to what a client of an older level accepts. */
export type LevelConverter = (value: unknown) => unknown

/**
 * Returned by a converter for a value that the older API level can't represent. The enclosing converter
 * decides how to handle it.
 */
const UNCONVERTIBLE = Symbol('misfit')

type Fields = Readonly<Record<string, unknown>>
type Compile = (shape: ResponseShape) => LevelConverter
type ShapeOf<K> = Extract<ResponseShape, { readonly kind: K }>

const isObject = (value: unknown): value is Fields =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

const primitiveConverter =
  (type: string): LevelConverter =>
  (value) =>
    typeof value === type ? value : UNCONVERTIBLE

const messageConverter = ({ codes, level }: FrozenApiLevel): LevelConverter => {
  const known = new Set<unknown>(codes)
  return (value) => {
    if (!isObject(value)) return UNCONVERTIBLE
    const { code, args } = value
    return known.has(code) ? { code, args } : toMessageForOldClient(value as Message, level)
  }
}

const enumConverter = ({ values }: ShapeOf<'enum'>): LevelConverter => {
  const accepted = new Set(values)
  return (value) => {
    if (accepted.has(value)) return value
    return typeof value === 'string' ? (nearestOlderValue(value, accepted) ?? UNCONVERTIBLE) : UNCONVERTIBLE
  }
}

/**
 * Converts a string for an older API level. Free text is truncated to the old length limit. A name that
 * doesn't match the old pattern is unconvertible.
 */
const textConverter = ({ pattern, max = Infinity }: ShapeOf<'text'>): LevelConverter => {
  if (pattern === undefined)
    return (value) => (typeof value === 'string' ? value.slice(0, max) : UNCONVERTIBLE)
  const matcher = new RegExp(pattern, pattern.includes(String.raw`\p{`) ? 'u' : '')
  return (value) =>
    typeof value === 'string' && value.length <= max && matcher.test(value) ? value : UNCONVERTIBLE
}

const isAdviceFinding = (item: unknown): boolean =>
  isObject(item) && isObject(item['said']) && isAdvice(item['said'] as Message)

const listConverter = ({ of, max }: ShapeOf<'list'>, compile: Compile): LevelConverter => {
  const item = compile(of)
  return (value) =>
    Array.isArray(value)
      ? value
          .filter((one) => !isAdviceFinding(one))
          .map(item)
          .filter((converted) => converted !== UNCONVERTIBLE)
          .slice(0, max)
      : UNCONVERTIBLE
}

const recordConverter = ({ keys, of }: ShapeOf<'record'>, compile: Compile): LevelConverter => {
  const key = compile(keys)
  const item = compile(of)
  return (value) =>
    isObject(value)
      ? Object.fromEntries(
          Object.entries(value)
            .map(([name, inner]) => [name, key(name) === name ? item(inner) : UNCONVERTIBLE] as const)
            .filter(([, converted]) => converted !== UNCONVERTIBLE),
        )
      : UNCONVERTIBLE
}

/** Uses the first union member that accepts the value. If none does, falls back to null where that is allowed. */
const unionConverter = ({ of }: ShapeOf<'union'>, compile: Compile): LevelConverter => {
  const members = of.map(compile)
  const otherwise = of.includes('null') ? null : UNCONVERTIBLE
  return (value) => {
    for (const member of members) {
      const converted = member(value)
      if (converted !== UNCONVERTIBLE) return converted
    }
    return otherwise
  }
}

/**
 * Converts an object for an older API level, keeping only the fields that it knows. An unconvertible optional
 * field is omitted. An unconvertible required field gets its default or is sent unchanged: an error in the
 * client is better than silently dropping a host or cluster from a list.
 */
const objectConverter = (
  { fields, optional = [], defaults = {} }: ObjectShape,
  compile: Compile,
): LevelConverter => {
  const known = Object.entries(fields).map(([name, shape]) => {
    const convert = compile(shape)
    const isRequired = !optional.includes(name)
    const field: LevelConverter = (value) => {
      const converted = value === undefined ? UNCONVERTIBLE : convert(value)
      if (converted !== UNCONVERTIBLE) return converted
      return isRequired ? (defaults[name] ?? value) : undefined
    }
    return { name, field, isRequired }
  })
  return (value) => {
    if (!isObject(value)) return UNCONVERTIBLE
    const result: Record<string, unknown> = {}
    for (const { name, field, isRequired } of known) {
      const converted = field(value[name])
      if (converted !== undefined) result[name] = converted
      else if (isRequired) return UNCONVERTIBLE
    }
    return result
  }
}

const COMPOUND_CONVERTERS: {
  readonly [K in Exclude<Extract<ResponseShape, object>['kind'], 'ref'>]: (
    shape: ShapeOf<K>,
    compile: Compile,
  ) => LevelConverter
} = {
  enum: enumConverter,
  text: textConverter,
  list: listConverter,
  record: recordConverter,
  union: unionConverter,
  object: objectConverter,
}

/**
 * Returns a function that builds a converter from a response shape of an older API level. If the whole
 * response can't be converted, the converter returns it unchanged.
 */
export const createConverterCompiler = (level: FrozenApiLevel): Compile => {
  const simple: Readonly<Record<Extract<ResponseShape, string>, LevelConverter>> = {
    any: (value) => value,
    null: (value) => (value === null ? null : UNCONVERTIBLE),
    boolean: primitiveConverter('boolean'),
    number: primitiveConverter('number'),
    string: primitiveConverter('string'),
    message: messageConverter(level),
  }
  const named = new Map(
    Object.entries(level.schemas).map(([name, shape]) => [name, once(() => compile(shape))]),
  )
  const compile: Compile = (shape) => {
    if (typeof shape === 'string') return simple[shape]
    if (shape.kind === 'ref') return named.get(shape.name)?.() ?? simple.any
    return COMPOUND_CONVERTERS[shape.kind](shape as never, compile)
  }
  return (shape) => {
    const convert = compile(shape)
    return (value) => {
      const converted = convert(value)
      return converted === UNCONVERTIBLE ? value : converted
    }
  }
}
