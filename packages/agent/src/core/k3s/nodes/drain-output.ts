/** The pods that `kubectl drain` reported it couldn't evict. */
export type DrainOutput = {
  /** Pods blocked by a PodDisruptionBudget, as `namespace/name`. */
  readonly blocked: readonly string[]
  /** Pods with no controller to recreate them. kubectl doesn't evict these. */
  readonly withoutController: readonly string[]
}

const BLOCKED_PATTERN = /error when evicting pods?\/"([^"]+)" -n "([^"]+)".*disruption budget/g
const NO_CONTROLLER_PATTERN = /declare no controller \(use --force to override\): ([^;\n]+)/g

const distinct = (names: readonly string[]): readonly string[] => [...new Set(names)].toSorted()

/** Parses the output of a `kubectl drain` that failed to evict all pods. */
export const parseDrainOutput = (text: string): DrainOutput => ({
  blocked: distinct(
    [...text.matchAll(BLOCKED_PATTERN)].map(([, name = '', namespace = '']) => `${namespace}/${name}`),
  ),
  withoutController: distinct(
    [...text.matchAll(NO_CONTROLLER_PATTERN)]
      .flatMap(([, names = '']) => names.replace(/, continuing command.*/, '').split(/,\s*/))
      .filter((name) => name.includes('/'))
      .map((name) => name.trim()),
  ),
})
