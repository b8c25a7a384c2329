/** Returns the pieces that appear in `text` in sequence, stopping at the first one that is missing. */
export function findSubstringsInOrder(text: string, pieces: readonly string[]): string[] {
  const found: string[] = []
  let at = 0
  for (const piece of pieces) {
    const next = text.indexOf(piece, at)
    if (next < 0) return found
    found.push(piece)
    at = next + piece.length
  }
  return found
}
