/** The pods that `kubectl drain` reported it couldn't evict. */
export type DrainWords = {
  /** Pods blocked by a PodDisruptionBudget, as `namespace/name`. */
  readonly held: readonly string[]
  /** Pods with no controller to recreate them. kubectl doesn't evict these. */
  readonly alone: readonly string[]
}

const HELD = /error when evicting pods?\/"([^"]+)" -n "([^"]+)".*disruption budget/g
const ALONE = /declare no controller \(use --force to override\): ([^;\n]+)/g

const distinct = (names: readonly string[]): readonly string[] => [...new Set(names)].toSorted()

/** Parses the output of a `kubectl drain` that failed to evict all pods. */
export const readDrain = (text: string): DrainWords => ({
  held: distinct([...text.matchAll(HELD)].map(([, name = '', namespace = '']) => `${namespace}/${name}`)),
  alone: distinct(
    [...text.matchAll(ALONE)]
      .flatMap(([, names = '']) => names.replace(/, continuing command.*/, '').split(/,\s*/))
      .filter((name) => name.includes('/'))
      .map((name) => name.trim()),
  ),
})
