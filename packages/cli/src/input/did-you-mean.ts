import { closestMatch } from '@drover/protocol'

/** Returns a question that suggests the word that the user probably meant, after a space, or else nothing. */
export const didYouMean = (typed: string, known: readonly string[]): string => {
  const match = closestMatch(typed, known) ?? known.find((word) => word.startsWith(typed))
  return match === undefined ? '' : ` Did you mean ${match}?`
}
