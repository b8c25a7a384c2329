/** The index of a line in the old text, and the index of the same line in the new one. */
export type LinePair = readonly [before: number, after: number]

/** The search gives up after this many comparisons, which take a few milliseconds. */
const MAX_COMPARISONS = 1_000_000

/** A run of equal lines that ends before index `x` of the old text, linked to the run before it. */
type Path = { readonly x: number; readonly y: number; readonly equal: number; readonly previous: Path | null }

const pairsOf = (end: Path): readonly LinePair[] => {
  const pairs: LinePair[] = []
  for (let path: Path | null = end; path !== null; path = path.previous)
    for (let back = 1; back <= path.equal; back += 1) pairs.push([path.x - back, path.y - back])
  return pairs.toReversed()
}

/** Continues the better of a diagonal's two neighbours, by removing or adding one line. */
const stepOnto = (paths: ReadonlyMap<number, Path>, diagonal: number): Pick<Path, 'x' | 'previous'> => {
  const [removing, adding] = [paths.get(diagonal - 1), paths.get(diagonal + 1)]
  if (removing !== undefined && (adding === undefined || removing.x >= adding.x))
    return { x: removing.x + 1, previous: removing }
  return { x: adding?.x ?? 0, previous: adding ?? null }
}

/** Myers's algorithm. If it gives up, it returns the pairs that it has found so far. */
const search = (before: readonly string[], after: readonly string[]): readonly LinePair[] => {
  const paths = new Map<number, Path>()
  let best: Path = { x: 0, y: 0, equal: 0, previous: null }
  for (let edits = 0, comparisons = 0; comparisons < MAX_COMPARISONS; edits += 1) {
    for (let diagonal = -edits; diagonal <= edits; diagonal += 2) {
      const { x, previous } = stepOnto(paths, diagonal)
      const y = x - diagonal
      let equal = 0
      while (x + equal < before.length && before[x + equal] === after[y + equal]) equal += 1
      const path = { x: x + equal, y: y + equal, equal, previous }
      if (path.x >= before.length && path.y >= after.length) return pairsOf(path)
      paths.set(diagonal, path)
      if (path.x + path.y > best.x + best.y) best = path
      // A step costs about as much as ten comparisons.
      comparisons += equal + 10
    }
  }
  return pairsOf(best)
}

const indexesOfShared = (lines: readonly string[], others: readonly string[]): readonly number[] => {
  const shared = new Set(others)
  return [...lines.keys()].filter((at) => shared.has(lines[at] ?? ''))
}

/**
 * Returns the lines that two texts have in common, in order. The work is bounded, so after hundreds of moved
 * lines it misses some, which makes a diff longer but not wrong.
 */
export const findCommonLines = (before: readonly string[], after: readonly string[]): readonly LinePair[] => {
  // Lines that only one text has can't match. Without them, even a large insertion needs no search.
  const [old, next] = [indexesOfShared(before, after), indexesOfShared(after, before)]
  return search(
    old.map((at) => before[at] ?? ''),
    next.map((at) => after[at] ?? ''),
  ).map(([x, y]) => [old[x] ?? 0, next[y] ?? 0])
}
