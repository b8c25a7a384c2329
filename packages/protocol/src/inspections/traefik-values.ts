import * as z from 'zod'
import { isObject, isSameJson } from '../base/json.ts'

export const MAX_DROPPED_VALUES = 40
const MAX_PATH_LENGTH = 200

const PathSchema = z.string().max(MAX_PATH_LENGTH)

/** A value that a chart reads under another name. Everything below `from` moves too, and `*` is any key. */
const ValueMoveSchema = z.strictObject({
  from: PathSchema,
  /** Null if no name works in both charts. */
  to: PathSchema.nullable(),
  /** A value that the other chart has without being told. */
  harmless: z.union([z.string(), z.boolean()]).optional(),
  /** Only the earlier chart has a default for it, so it must be set wherever its parent is. */
  isRequired: z.literal(true).optional(),
})
export type ValueMove = z.infer<typeof ValueMoveSchema>

/** The values of k3s's own Traefik that a chart would ignore. Only their names leave the host. */
export const TRAEFIK_VALUES = {
  params: z.strictObject({ moves: z.array(ValueMoveSchema) }),
  report: z.strictObject({
    /** True if a HelmChartConfig gives it values. */
    isConfigured: z.boolean(),
    dropped: z.array(ValueMoveSchema.pick({ from: true, to: true })).max(MAX_DROPPED_VALUES),
  }),
} as const

type Leaf = { readonly path: readonly string[]; readonly value: unknown }

/**
 * Returns the values that move, and aren't also set under their new names. `layers` has sets of values that
 * Helm merges. Of the moves that match a value, the first counts.
 */
export const findDroppedValues = (
  layers: readonly unknown[],
  moves: readonly ValueMove[],
): Pick<ValueMove, 'from' | 'to'>[] => {
  const leaves = layers.flatMap((values) => leavesOf(values, []))
  const values = new Map(leaves.map(({ path, value }) => [path.join('.'), value]))
  const moved = leaves.flatMap(({ path, value }): readonly ValueMove[] => {
    const move = moves.find(({ from }) => startsWith(path, from.split('.')))
    if (move === undefined || isEmpty(value) || value === move.harmless) return []
    const depth = move.from.split('.').length
    if (move.to === null) return [{ from: shorten(path.slice(0, depth)), to: null }]
    const target = [...fillIn(move.to, path), ...path.slice(depth)]
    return includes(values.get(target.join('.')), value) ? [] : [{ from: shorten(path), to: shorten(target) }]
  })
  const missing = moves.flatMap(({ from, to, isRequired }) =>
    isRequired !== true || to === null
      ? []
      : leaves
          .filter(({ path }) => startsWith(path, from.split('.').slice(0, -1)))
          .map(({ path }) => ({ from: shorten(fillIn(from, path)), to: shorten(fillIn(to, path)) }))
          .filter((one) => !values.has(one.to)),
  )
  const distinct = new Map([...moved, ...missing].map((one) => [one.from, one]))
  return [...distinct.values()].slice(0, MAX_DROPPED_VALUES)
}

/** A list counts as one value. */
const leavesOf = (value: unknown, path: readonly string[]): readonly Leaf[] =>
  isObject(value) && !isEmpty(value)
    ? Object.entries(value).flatMap(([key, inner]) => leavesOf(inner, [...path, key]))
    : [{ path, value }]

const isEmpty = (value: unknown): boolean =>
  ['null', '""', '[]', '{}'].includes(JSON.stringify(value ?? null))

const startsWith = (path: readonly string[], pattern: readonly string[]): boolean =>
  pattern.length <= path.length && pattern.every((key, at) => key === '*' || key === path[at])

/** A wildcard has the same position in both names. */
const fillIn = (pattern: string, path: readonly string[]): readonly string[] =>
  pattern.split('.').map((key, at) => (key === '*' ? (path[at] ?? '') : key))

const includes = (actual: unknown, wanted: unknown): boolean =>
  Array.isArray(actual) && Array.isArray(wanted)
    ? wanted.every((item) => actual.some((one) => isSameJson(one, item)))
    : actual === wanted

const shorten = (path: readonly string[]): string => path.join('.').slice(0, MAX_PATH_LENGTH)
