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
