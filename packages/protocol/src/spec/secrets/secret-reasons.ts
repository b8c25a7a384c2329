// The texts of spec errors about secrets. None of them includes a secret's value.
import { secretReference } from '../../secrets/references.ts'
import { NOT_A_SECRET, type Suspect } from './scan-for-secrets.ts'
import { wordsOf } from './secret-keys.ts'
import type { Finding } from '../../planner/plan.ts'
import { createMessage } from '../../messages/format-message.ts'
import type { SpecFiles } from '../parse/inline-files.ts'

const INTRO = "secrets don't belong in a spec"
const IF_WRONG = `If it is none, end its line with ${NOT_A_SECRET}`
const SUPPORTED_PLACES =
  "k3s options, registries, a file's content, and an add-on's values, auth and manifest"

const suggestedNameOf = (key: string | null): string =>
  wordsOf(key ?? '')
    .slice(0, 40)
    .trim()
    .replaceAll(' ', '-') || 'my-secret'

const howToStore = (key: string | null): string => {
  const name = suggestedNameOf(key)
  return `write "${secretReference(name)}" in its place, and store it with: drover secret set ${name}`
}

/** The error text for a literal secret in a field that accepts references to named secrets. */
export const literalSecretReason = ({ what, key }: Suspect, where = ''): string =>
  `${INTRO}, and ${what}${where} looks like one. ${IF_WRONG}. Otherwise ${howToStore(key)}`

/** The error text for a literal secret in a field that doesn't accept references to named secrets. */
export const misplacedSecretReason = ({ what }: Suspect): string =>
  `${INTRO}, and ${what} looks like one: remove it. Drover creates k3s's tokens itself. Other secrets are stored with drover secret set NAME, for ${SUPPORTED_PLACES}`

export const commentSecretReason = ({ what }: Suspect, where = ''): string =>
  `${INTRO}, and a comment${where} has ${what}: remove it. To use it in the spec, store it with: drover secret set NAME`

export const literalKubernetesSecretReason = (name: string): string =>
  `${INTRO}, and Secret ${name} has its values in it. Put each under stringData, ${howToStore(name)}`

export const MALFORMED_REFERENCE =
  'has a malformed reference to a secret: write ${secret:NAME}, with letters, digits, dashes, dots or underscores in the name. For the literal text, write $${secret:'

export const UNSUPPORTED_REFERENCE = `can't refer to a secret: only ${SUPPORTED_PLACES} can`

export const REFERENCE_IN_KEY = 'has a reference to a secret in a key: only values can have one'

/**
 * A suspected secret in a spec. `reason` doesn't include the secret's value. `clues` are strings for finding
 * the secret's line, and are never shown.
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

/**
 * Turns suspected secrets into warnings that name the file and the line. `text` is the text of the spec
 * itself.
 */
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
