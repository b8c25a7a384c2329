import { Argument, InvalidArgumentError } from 'commander'
import { closestMatch } from '@drover/protocol'

/** Returns " Did you mean WORD?", with a leading space, or an empty string if no known word is similar. */
export const didYouMean = (typed: string, known: readonly string[]): string => {
  const match = closestMatch(typed, known) ?? known.find((word) => word.startsWith(typed))
  return match === undefined ? '' : ` Did you mean ${match}?`
}

/** Other words that people use for a kind of resource. */
const SYNONYMS: ReadonlyMap<string, string> = new Map([
  ['add-on', 'addon'],
  ['cert', 'certificate'],
  ['topologie', 'topology'],
])

const stemOf = (word: string): string => {
  const singular = word.toLowerCase().replace(/s$/, '')
  return SYNONYMS.get(singular) ?? singular
}

/** Finds a noun in the singular or plural, or by a synonym. A node is a host unless `nouns` has both. */
export const findNoun = (text: string, nouns: readonly string[]): string | undefined =>
  nouns.find((noun) => stemOf(noun) === stemOf(text)) ??
  (stemOf(text) === 'node' ? findNoun('host', nouns) : undefined)

/** The `<what>` argument of a command. Its value is one of `nouns`, however the user spelled it. */
export const nounArgument = (description: string, nouns: readonly string[]): Argument =>
  new Argument('<what>', description).choices(nouns).argParser((text) => {
    const noun = findNoun(text, nouns)
    if (noun !== undefined) return noun
    throw new InvalidArgumentError(`Allowed choices are ${nouns.join(', ')}.${didYouMean(text, nouns)}`)
  })
