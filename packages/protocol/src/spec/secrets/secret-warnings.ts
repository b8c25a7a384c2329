import type { Finding } from '../../plan.ts'
import { createMessage } from '../../messages/format-message.ts'
import type { SpecFiles } from '../parse/inline-files.ts'

/**
 * A guess that a spec has a secret. `reason` has no value. `clues` are pieces of its line, and are never
 * shown.
 */
export type SecretGuess = { readonly reason: string; readonly clues: readonly string[] }

const MAX_WARNINGS = 10

const placeOf = ({ clues }: SecretGuess, texts: readonly (readonly [string, string])[]): string => {
  // A key and its value may be on different lines.
  for (const wanted of [clues, clues.slice(0, 1)])
    for (const [name, text] of texts) {
      const at = text.split('\n').findIndex((line) => wanted.every((clue) => line.includes(clue)))
      if (at !== -1) return `line ${String(at + 1)} of ${name}`
    }
  return 'the spec'
}

/** Turns guesses into warnings with the file and the line. `text` is the spec's own. */
export const secretWarningsOf = (
  guesses: readonly SecretGuess[],
  text: string,
  files: SpecFiles,
): readonly Finding[] =>
  guesses.slice(0, MAX_WARNINGS).map((guess) => ({
    level: 'asks',
    said: createMessage('spec.secret-suspected', {
      place: placeOf(guess, [['the spec', text], ...Object.entries(files)]),
      why: guess.reason,
    }),
    on: [],
  }))
