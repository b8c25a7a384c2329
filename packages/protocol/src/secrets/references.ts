// A spec refers to a named secret as ${secret:NAME}. $${secret: stands for the literal text ${secret:.
import * as z from 'zod'
import { DroverError } from '../errors/index.ts'

const SECRET_NAME_PATTERN = '[A-Za-z0-9][A-Za-z0-9_.-]{0,57}'

export const SecretNameSchema = z
  .string()
  .regex(
    new RegExp(`^${SECRET_NAME_PATTERN}$`),
    'must be letters, digits, dashes, dots and underscores, start with a letter or digit, and have 58 characters at most',
  )

/** The revision of each named secret. A secret gets a higher revision with each new value. */
export const SecretRevisionsSchema = z.lazy(() => z.record(SecretNameSchema, z.int().min(1)))
export type SecretRevisions = Readonly<Record<string, number>>
export type SecretValues = Readonly<Record<string, string>>

const REFERENCE_PREFIX = '${secret:'
const ESCAPE_OR_REFERENCE = new RegExp(String.raw`\$\$\{secret:|\$\{secret:(${SECRET_NAME_PATTERN})\}`, 'g')
/** Matches a malformed reference. `${secret:-default}` and similar forms are shell syntax, and don't match. */
const MALFORMED_REFERENCE = new RegExp(String.raw`(?<!\$)\$\{secret:(?![-=?+]|${SECRET_NAME_PATTERN}\})`)
const MISSPELT_REFERENCE = new RegExp(String.raw`^\$\{+ *secrets? *[:.] *${SECRET_NAME_PATTERN} *\}+$`, 'i')

export const secretReference = (name: string): string => `${REFERENCE_PREFIX}${name}}`

/** Whether substitution may change the text, because it has a reference or an escape. */
export const hasSecretSyntax = (text: string): boolean => text.includes(REFERENCE_PREFIX)

/** The sorted names of the secrets that a text refers to. */
export const findSecretReferences = (text: string): string[] =>
  hasSecretSyntax(text)
    ? [...new Set([...text.matchAll(ESCAPE_OR_REFERENCE)].flatMap(([, name]) => name ?? []))].toSorted()
    : []

export const hasMalformedReference = (text: string): boolean =>
  MALFORMED_REFERENCE.test(text) || (MISSPELT_REFERENCE.test(text) && !hasSecretSyntax(text))

/**
 * Replaces references and escapes in one pass, so that text inside a secret's value is never treated as a
 * reference or an escape.
 */
export const replaceReferences = (text: string, values: SecretValues): string =>
  text.replaceAll(ESCAPE_OR_REFERENCE, (_found, name: string | undefined) => {
    if (name === undefined) return REFERENCE_PREFIX
    const value = Object.hasOwn(values, name) ? values[name] : undefined
    if (value === undefined) throw new DroverError('step.secret', `the order doesn't have the secret ${name}`)
    return value
  })

/**
 * Returns the approved revisions of the secrets that a text refers to. A step takes the revisions as its
 * `secrets` param, so that changing a secret's value appears as a change in the plan.
 */
export const secretRevisionsFor = (
  { resolved: { secrets = {} } }: { readonly resolved: { readonly secrets?: SecretRevisions } },
  text: string,
): Record<string, number> => pickRevisions(secrets, findSecretReferences(text))

export const pickRevisions = (all: SecretRevisions, names: readonly string[]): Record<string, number> =>
  Object.fromEntries(Object.entries(all).filter(([name]) => names.includes(name)))

export const haveSameRevisions = (a: SecretRevisions = {}, b: SecretRevisions = {}): boolean =>
  Object.keys(a).length === Object.keys(b).length &&
  Object.entries(a).every(([name, revision]) => b[name] === revision)

const SEALED_PREFIX = 'named:'

/** The names under which an order carries these secrets, for a step definition's `secrets`. */
export const sealedSecretNames = (revisions: SecretRevisions = {}): readonly string[] =>
  Object.keys(revisions).map((name) => `${SEALED_PREFIX}${name}`)

/** The name of the named secret that an order carries under `sealedName`, or null for Drover's own secrets. */
export const namedSecretOf = (sealedName: string): string | null =>
  sealedName.startsWith(SEALED_PREFIX) ? sealedName.slice(SEALED_PREFIX.length) : null

/** Picks the named secrets' values from the decrypted secrets of a step. */
export const namedSecretValues = (secrets: SecretValues): SecretValues =>
  Object.fromEntries(
    Object.entries(secrets).flatMap(([sealedName, value]) => {
      const name = namedSecretOf(sealedName)
      return name === null ? [] : [[name, value]]
    }),
  )
