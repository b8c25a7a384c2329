import type { Diff } from '@drover/protocol'
import { findCommonLines } from './common-lines.ts'

/**
 * A line to compare. `text` is compared and the result of `show` is displayed, so a changed secret appears as
 * a change without its value. A line's parent is the nearest line above it with a lower `depth`.
 */
export type Line = { readonly text: string; readonly show: () => string; readonly depth: number }

const MAX_DIFF_LINES = 200
export const MAX_LINE_LENGTH = 200

/** Returns the indexes of the lines that have no partner, and of all their parents. */
const changedWithParents = (lines: readonly Line[], common: ReadonlySet<number>): ReadonlySet<number> => {
  const listed = new Set<number>()
  let childDepth = -Infinity
  for (let at = lines.length - 1; at >= 0; at -= 1) {
    const depth = lines[at]?.depth ?? 0
    if (common.has(at) && depth >= childDepth) continue
    listed.add(at)
    // A changed blank line has no parents.
    if (depth !== Infinity) childDepth = depth
  }
  return listed
}

const formatLine = (mark: string, line: Line): string => {
  const shown = line.show()
  return `${mark}${shown.length > MAX_LINE_LENGTH ? `${shown.slice(0, MAX_LINE_LENGTH).toWellFormed()}…` : shown}`
}

/**
 * Compares two indented texts, and lists each changed line below its parent keys. Returns null if they are
 * equal.
 */
export const diffLines = (name: string, before: readonly Line[], after: readonly Line[]): Diff | null => {
  const pairs = findCommonLines(
    before.map(({ text }) => text),
    after.map(({ text }) => text),
  )
  const old = changedWithParents(before, new Set(pairs.map(([x]) => x)))
  const next = changedWithParents(after, new Set(pairs.map(([, y]) => y)))
  const lines: string[] = []
  let omitted = 0
  const list = (mark: string, changed: readonly Line[]): void => {
    const room = MAX_DIFF_LINES - lines.length
    lines.push(...changed.slice(0, room).map((line) => formatLine(mark, line)))
    omitted += Math.max(0, changed.length - room)
  }
  let fromX = 0
  let fromY = 0
  for (const [x, y] of [...pairs, [before.length, after.length] as const]) {
    if (x > fromX) list('-', before.slice(fromX, x))
    if (y > fromY) list('+', after.slice(fromY, y))
    if (old.has(x) || next.has(y)) list(' ', after.slice(y, y + 1))
    fromX = x + 1
    fromY = y + 1
  }
  return lines.length === 0 ? null : { name, lines, omitted }
}

/** The most lines that a plan stores for its spec, and again for its files. */
const MAX_TOTAL_LINES = 2_000

/** Shortens the later diffs once the earlier ones have reached the limit for a plan. */
export const limitDiffs = (diffs: readonly Diff[]): Diff[] => {
  let room = MAX_TOTAL_LINES
  return diffs.map(({ name, lines, omitted }) => {
    const kept = lines.slice(0, room)
    room -= kept.length
    return { name, lines: kept, omitted: omitted + lines.length - kept.length }
  })
}
