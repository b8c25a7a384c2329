import type { FieldError } from '../../resources/problem.ts'
import { findSecretReferences, hasMalformedReference } from '../../secrets/references.ts'
import {
  locateIssues,
  MAX_SPEC_ERRORS,
  type SpecIssue,
  type SpecPath,
  type YamlSource,
} from '../errors/spec-error.ts'
import { fieldAt } from '../manifests/manifest-objects.ts'
import {
  cluesOf,
  exemptionsIn,
  type LocatedSuspect,
  scanComments,
  scanText,
  scanValue,
} from '../secrets/scan-for-secrets.ts'
import {
  commentSecretReason,
  literalSecretReason,
  MALFORMED_REFERENCE,
  misplacedSecretReason,
  REFERENCE_IN_KEY,
  type SecretGuess,
  UNSUPPORTED_REFERENCE,
} from '../secrets/secret-reasons.ts'
import { stringsIn } from '../secrets/strings-in.ts'
import type { SpecFiles } from './inline-files.ts'

const ACCEPTS_REFERENCES =
  /^(?:(?:options|serverOptions|agentOptions|nodes\..+\.options)\.(?!(?:agent-)?token$)|registries\.|files\.\d+\.content$|addons\.\d+\.(?:values\.|auth\.(?:username|password)$))/

const acceptsReferences = (path: SpecPath): boolean => ACCEPTS_REFERENCES.test(path.join('.'))

const isManifest = (path: SpecPath): boolean =>
  path.length === 3 && path[0] === 'addons' && path[2] === 'manifest'

const textsOf = (spec: unknown, list: string, field: string): readonly string[] => {
  const items = fieldAt(spec, list)
  return (Array.isArray(items) ? items : []).map((item) => {
    const text = fieldAt(item, field)
    return typeof text === 'string' ? text : ''
  })
}

const referenceIssues = (spec: unknown): readonly SpecIssue[] =>
  stringsIn(spec, (text) => text.includes('${')).flatMap(({ path, text, isKey }) => {
    if (isManifest(path)) return []
    if (hasMalformedReference(text)) return [{ path, reason: MALFORMED_REFERENCE }]
    if (findSecretReferences(text).length === 0) return []
    if (isKey) return [{ path, reason: REFERENCE_IN_KEY }]
    return acceptsReferences(path) ? [] : [{ path, reason: UNSUPPORTED_REFERENCE }]
  })

/**
 * True if a field's name shows that it holds a secret. A chart's values are excluded, because Drover doesn't
 * know what their fields mean.
 */
const isSecretField = (path: SpecPath): boolean =>
  !(path[0] === 'addons' && path[2] === 'values') &&
  /token|passw|secret|private-?key|credential/i.test(String(path.at(-1)))

const issueOf = ({ path, ...suspect }: LocatedSuspect): SpecIssue => ({
  path,
  reason: acceptsReferences(path) ? literalSecretReason(suspect) : misplacedSecretReason(suspect),
})

type FoundSecrets = {
  /** Invalid references to named secrets, and values that are certainly secrets. */
  readonly errors: readonly FieldError[]
  /** Values that only look like secrets. These never make a spec invalid. */
  readonly guesses: readonly SecretGuess[]
}

/**
 * Finds secrets, and invalid references to named secrets, before the spec is validated, because validation
 * errors would quote the secrets. `value` includes the contents of the spec's files. Manifests are checked
 * for secrets later, together with their other errors.
 */
export const findSecrets = (
  source: YamlSource,
  text: string,
  { value, files }: { readonly value: unknown; readonly files: SpecFiles },
): FoundSecrets => {
  const contents = new Set([...textsOf(value, 'files', 'content'), ...Object.values(files)])
  const isExempt = exemptionsIn([text, ...contents].join('\n'))
  const suspects = scanValue(value, isExempt, isManifest)
  const certain = suspects.filter(({ isCertain, path }) => isCertain === true || isSecretField(path))
  const comment = scanComments(text, isExempt)
  return {
    errors: locateIssues(
      source,
      [...referenceIssues(value), ...certain.map(issueOf)].slice(0, MAX_SPEC_ERRORS),
    ),
    guesses: [
      ...suspects.map((suspect) => ({ reason: issueOf(suspect).reason, clues: cluesOf(suspect) })),
      ...(comment === null ? [] : [{ reason: commentSecretReason(comment), clues: cluesOf(comment) }]),
    ],
  }
}

/** Replaces an error that would quote what looks like a secret. */
export const withoutGuessedSecret = (guesses: readonly SecretGuess[], error: FieldError): FieldError => {
  // Compare only the start of the suspected secret, because errors truncate long values.
  const quoted = guesses.find(({ clues: [piece = ''] }) =>
    `${error.value ?? ''} ${error.reason}`.includes(piece.slice(0, 8)),
  )
  return quoted === undefined ? error : { ...error, value: null, reason: quoted.reason }
}

/** A password often starts with a character that YAML reserves, and the syntax error would then quote it. */
export const withoutQuotedSecret = (text: string, error: FieldError): FieldError => {
  if (error.line === null || (error.value === null && !error.reason.includes(': type '))) return error
  const suspect = scanText(text.split('\n')[error.line - 1] ?? '', exemptionsIn(text))
  return suspect === null ? error : { ...error, value: null, reason: literalSecretReason(suspect) }
}
