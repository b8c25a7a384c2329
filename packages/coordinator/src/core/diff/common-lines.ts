import { type ArrayChange, diffArrays } from 'diff'

/** The index of a line in the old text, and the index of the same line in the new one. */
type LinePair = readonly [before: number, after: number]

/** The search gives up after this many added and removed lines, which take some milliseconds. */
const MAX_EDITS = 450

/**
 * Compares only the start of two texts: their common prefix and the next MAX_EDITS / 2 lines. That comparison
 * can't need more than MAX_EDITS edits.
 */
const diffStart = (before: string[], after: string[]): readonly ArrayChange<string>[] => {
  const firstChange = before.findIndex((line, at) => line !== after[at])
  const end = (firstChange < 0 ? before.length : firstChange) + MAX_EDITS / 2
  return diffArrays(before.slice(0, end), after.slice(0, end))
}

const search = (before: string[], after: string[]): readonly LinePair[] => {
  const changes = diffArrays(before, after, { maxEditLength: MAX_EDITS }) ?? diffStart(before, after)
  const pairs: LinePair[] = []
  let x = 0
  let y = 0
  for (const { added, removed, count } of changes) {
    if (!added && !removed) for (let at = 0; at < count; at += 1) pairs.push([x + at, y + at])
    if (!added) x += count
    if (!removed) y += count
  }
  return pairs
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
  const old = indexesOfShared(before, after)
  const next = indexesOfShared(after, before)
  return search(
    old.map((at) => before[at] ?? ''),
    next.map((at) => after[at] ?? ''),
  ).map(([x, y]) => [old[x] ?? 0, next[y] ?? 0])
}
