import { yamlTopKeys } from '../../parse/yaml-keys.ts'

/** A k3s config drop-in file. `name` excludes the folder. */
export type DropIn = { readonly name: string; readonly text: string }

/**
 * Maps each key of Drover's drop-in that a later file overrides to the last such file. k3s reads drop-ins in
 * name order.
 */
export const overriddenConfigKeys = (
  ours: DropIn,
  others: readonly DropIn[],
): Readonly<Record<string, string>> => {
  const own = new Set(yamlTopKeys(ours.text))
  const later = others.filter((one) => one.name > ours.name).toSorted((a, b) => (a.name < b.name ? -1 : 1))
  const pairs = later.flatMap((file) =>
    yamlTopKeys(file.text)
      .filter((key) => own.has(key))
      .map((key) => [key, file.name] as const),
  )
  return Object.fromEntries(pairs)
}
