/** Returns the entry of `words` closest to `word`, or null if none is within an edit distance of two. */
export const findClosestMatch = (word: string, words: readonly string[]): string | null => {
  const ranked = words
    .map((one) => ({ one, distance: editDistance(word.toLowerCase(), one.toLowerCase()) }))
    .toSorted((a, b) => a.distance - b.distance)
  const best = ranked[0]
  return best !== undefined && best.distance <= 2 ? best.one : null
}

/** Levenshtein distance, one row at a time. */
const editDistance = (a: string, b: string): number => {
  let row = Array.from({ length: b.length + 1 }, (_, index) => index)
  for (const [line, letter] of a.split('').entries()) {
    const next = [line + 1]
    for (const [column, other] of b.split('').entries()) {
      const changed = (row[column] ?? 0) + (letter === other ? 0 : 1)
      next.push(Math.min(changed, (row[column + 1] ?? 0) + 1, (next[column] ?? 0) + 1))
    }
    row = next
  }
  return row[b.length] ?? 0
}

/**
 * Truncates text from another program to `max` characters. Lone UTF-16 surrogates are replaced, because the
 * coordinator would reject a report that contains one.
 */
export const truncateText = (text: string, max: number): string =>
  text.slice(0, max).replaceAll(/\p{Surrogate}/gu, '\uFFFD')
