import { type ClusterSpec, isObject, isSameJson } from '@drover/protocol'

type Versions<T> = { readonly before: T; readonly approved: T; readonly submitted: T }

/**
 * Returns the fields that have changed from `before` to `approved`, and that `submitted` sets back. It names
 * no value, because one may be a password.
 */
export const undoneFieldsOf = (specs: Versions<ClusterSpec>): readonly string[] => [
  ...new Set(findUndone(specs, [])),
]

const findUndone = (versions: Versions<unknown>, path: readonly string[]): readonly string[] => {
  const { before, approved, submitted } = versions
  if (isSameJson(approved, before) || isSameJson(approved, submitted)) return []
  const here = isSameJson(submitted, before) ? [path.join('.')] : []
  if (here.length > 0 && (before === undefined || approved === undefined)) return here
  const [old, current, next] = [before, approved, submitted].map(partsOf)
  if (old === undefined || current === undefined || next === undefined) return here
  return [...new Set([...old.keys(), ...current.keys()])].flatMap((key) =>
    findUndone(
      { before: old.get(key), approved: current.get(key), submitted: next.get(key) },
      key.startsWith(UNNAMED) ? path : [...path, key],
    ),
  )
}

const UNNAMED = '\n'

/** A list's items are matched by their names, as add-ons are, or else by their values. */
const partsOf = (value: unknown = {}): ReadonlyMap<string, unknown> | undefined => {
  if (!Array.isArray(value)) return isObject(value) ? new Map(Object.entries(value)) : undefined
  return new Map(
    value.map((item: unknown) => [
      isObject(item) && typeof item['name'] === 'string' ? item['name'] : `${UNNAMED}${JSON.stringify(item)}`,
      item,
    ]),
  )
}
