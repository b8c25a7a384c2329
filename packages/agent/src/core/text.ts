import { editDistance } from '@drover/protocol'

/** Returns the entry of `words` closest to `word`, or null if none is within an edit distance of two. */
export const findClosestMatch = (word: string, words: readonly string[]): string | null => {
  const ranked = words
    .map((one) => ({ one, distance: editDistance(word.toLowerCase(), one.toLowerCase()) }))
    .toSorted((a, b) => a.distance - b.distance)
  const best = ranked[0]
  return best !== undefined && best.distance <= 2 ? best.one : null
}

/**
 * Truncates text from another program to `max` characters. Lone UTF-16 surrogates are replaced, because the
 * coordinator would reject a report that contains one.
 */
export const truncateText = (text: string, max: number): string =>
  text.slice(0, max).replaceAll(/\p{Surrogate}/gu, '\uFFFD')
