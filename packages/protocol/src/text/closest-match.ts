/**
 * Counts the insertions, deletions, substitutions and adjacent swaps that turn one word into the other.
 * fastest-levenshtein counts a swap as two edits, so a word of up to five letters, such as `nmae`, would get
 * no suggestion.
 */
export const editDistance = (a: string, b: string): number => {
  const rows: number[][] = [Array.from({ length: b.length + 1 }, (_, index) => index)]
  const at = (row: number, column: number): number => rows[row]?.[column] ?? 0
  for (let row = 1; row <= a.length; row += 1) {
    rows.push([row])
    for (let column = 1; column <= b.length; column += 1) {
      const isSame = a[row - 1] === b[column - 1]
      const swapped = row > 1 && column > 1 && a[row - 1] === b[column - 2] && a[row - 2] === b[column - 1]
      const replace = at(row - 1, column - 1) + (isSame ? 0 : 1)
      const swap = swapped ? at(row - 2, column - 2) + 1 : Infinity
      rows[row]?.push(Math.min(at(row - 1, column) + 1, at(row, column - 1) + 1, replace, swap))
    }
  }
  return at(a.length, b.length)
}

const normalize = (word: string): string => word.toLowerCase().replaceAll(/[-_]/g, '')

/** Returns the known word closest to the input, or null if more than a third of its letters would differ. */
export const closestMatch = (written: string, known: readonly string[]): string | null => {
  const short = normalize(written.slice(0, 64))
  let best: string | null = null
  let distance = Infinity
  for (const word of known) {
    const found = editDistance(short, normalize(word))
    if (found < distance && found <= Math.max(1, Math.floor(word.length / 3))) {
      best = word
      distance = found
    }
  }
  return best
}
