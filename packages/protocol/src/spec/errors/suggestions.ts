/** Counts the insertions, deletions, substitutions and adjacent swaps that turn one word into the other. */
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

/** Pairs of a non-Latin letter and the Latin letter that it looks like. */
const LETTERS = {
  Cyrillic: 'аaсcеeоoрpхxуyіiјjѕsһhԁdԛqԝwӏlѵvкkмmтtнhвbАAВBЕEКKМMНHОOРPСCТTХXІIЈJЅSУY',
  Greek: 'οoαaνvρpτtκkιiυuεeχxΑAΒBΕEΖZΗHΙIΚKΜMΝNΟOΡPΤTΥYΧX',
} as const

const LOOKALIKE_LETTERS: ReadonlyMap<string, readonly [latin: string, script: string]> = new Map(
  Object.entries(LETTERS).flatMap(([script, letters]) =>
    (letters.match(/../gu) ?? []).map(([other = '', latin = '']) => [other, [latin, script]] as const),
  ),
)

const latinOf = (letter: string): readonly [latin: string, script: string] | undefined =>
  /[\uFF01-\uFF5E]/.test(letter)
    ? [String.fromCharCode(letter.charCodeAt(0) - 0xfee0), 'full-width']
    : LOOKALIKE_LETTERS.get(letter)

/**
 * Detects letters that only look like ASCII, and returns the corrected text with an explanation. Null if
 * there are none or the text wouldn't become ASCII.
 */
export const findLookalike = (
  text: string,
): { readonly corrected: string; readonly reason: string } | null => {
  const letters = Array.from(text.slice(0, 200))
  const lookalike = letters.find((letter) => latinOf(letter) !== undefined)
  const corrected = letters.map((letter) => latinOf(letter)?.[0] ?? letter).join('')
  if (lookalike === undefined || /[^ -~]/.test(corrected)) return null
  const [latin = '', script = ''] = latinOf(lookalike) ?? []
  return {
    corrected,
    reason: `has a ${script} ${lookalike}, which only looks like ${latin}: type ${corrected}`,
  }
}
