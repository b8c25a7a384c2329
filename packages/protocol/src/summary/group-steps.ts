/**
 * What is needed to group a plan's step for display. `round` is the index of its phase in the plan. Steps
 * with the same `key` can share a line.
 */
export type GroupableStep = {
  readonly host: string
  readonly round: number
  readonly key: string
  /**
   * True if the step may be displayed earlier or later in the plan, as long as it keeps its order relative to
   * its host's other steps.
   */
  readonly isMovable: boolean
  /** A main step is one that the host's other steps prepare for or clean up after. */
  readonly isMain: boolean
  /**
   * The family of related steps that this one belongs to, such as `firewall`. Within a family, each step
   * depends on the previous one.
   */
  readonly family: string
}

/** The first and last phase of the plan in which one host runs a group's step. */
type RoundRange = { readonly first: number; readonly last: number }
type StepGroup<T> = Pick<GroupableStep, 'key' | 'isMovable' | 'isMain' | 'family'> & {
  readonly steps: [T, ...T[]]
  readonly hosts: Map<string, RoundRange>
}

/** Returns true if `one` must be listed before `other`, because some host runs their steps in that order. */
const mustPrecede = <T>(one: StepGroup<T>, other: StepGroup<T>): boolean =>
  [...one.hosts].some(([host, { first }]) => first < (other.hosts.get(host)?.last ?? -1))

/**
 * Moves the group at index `at`, preceded by the groups that must come before it, forward to index `limit`.
 * Returns null if one of those groups can't be moved.
 */
const moveEarlier = <T>(
  lines: readonly StepGroup<T>[],
  { limit, at }: { readonly limit: number; readonly at: number },
  stays: (line: StepGroup<T>) => boolean,
): readonly StepGroup<T>[] | null => {
  const moved = lines.slice(at, at + 1)
  const stay: StepGroup<T>[] = []
  for (const other of lines.slice(limit, at).toReversed()) {
    const isNeeded = moved.some((one) => mustPrecede(other, one))
    if (isNeeded && stays(other)) return null
    if (isNeeded) moved.unshift(other)
    else stay.unshift(other)
  }
  return [...moved, ...stay, ...lines.slice(at + 1)]
}

/**
 * Returns the keys of steps that one host runs more than once, such as adding members to the firewall one by
 * one. Such steps are never moved, because they have no single position in the plan.
 */
const findRepeated = (steps: readonly GroupableStep[]): ReadonlySet<string> => {
  const seen = new Set<string>()
  return new Set(
    steps.flatMap(({ key, host }) => {
      const id = `${key} ${host}`
      if (seen.has(id)) return [key]
      seen.add(id)
      return []
    }),
  )
}

/**
 * Returns the existing group that a step can join, moving groups earlier if necessary, or null if there is
 * none.
 */
const findGroupFor = <T extends GroupableStep>(
  lines: StepGroup<T>[],
  { host, round, key, isMovable, isMain, family }: T,
  repeated: ReadonlySet<string>,
): StepGroup<T> | null => {
  const isLater = (line: StepGroup<T>): boolean =>
    (isMain || line.isMain || line.family === family) && (line.hosts.get(host)?.last ?? -1) > round
  const later = lines.findIndex(isLater)
  const limit = later === -1 ? lines.length : later
  const before = lines.slice(0, limit + 1).findLast((line) => line.key === key)
  if (before !== undefined) return before
  const at = lines.findIndex((line) => line.key === key)
  const line = lines[at]
  if (line === undefined || !isMovable || repeated.has(key)) return null
  const reordered = moveEarlier(lines, { limit, at }, (other) => !other.isMovable || isLater(other))
  if (reordered === null) return null
  lines.splice(limit, lines.length, ...reordered)
  return line
}

/**
 * Groups a plan's equal steps, one group per displayed line, and returns the groups in display order. A
 * preparation step is listed as late as possible, but always before the step that it prepares for.
 *
 * The steps are processed last to first. Each joins the last matching group that precedes its host's later
 * steps. If there is none, a matching group is moved earlier where possible.
 */
export const groupSteps = <T extends GroupableStep>(
  steps: readonly T[],
): readonly (readonly [T, ...T[]])[] => {
  const repeated = findRepeated(steps)
  const lines: StepGroup<T>[] = []
  // A move of many volumes has thousands of steps that are each of their own kind, and need no search.
  const keys = new Set<string>()
  for (const step of steps.toReversed()) {
    const { host, round, key, isMovable, isMain, family } = step
    const line = keys.has(key) ? findGroupFor(lines, step, repeated) : null
    keys.add(key)
    if (line === null) {
      lines.unshift({
        key,
        isMovable,
        isMain,
        family,
        steps: [step],
        hosts: new Map([[host, { first: round, last: round }]]),
      })
      continue
    }
    line.steps.unshift(step)
    line.hosts.set(host, { first: round, last: line.hosts.get(host)?.last ?? round })
  }
  return lines.map((line) => line.steps)
}
