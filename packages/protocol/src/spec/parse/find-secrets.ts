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
  exemptionsIn,
  type IsExempt,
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
  UNSUPPORTED_REFERENCE,
} from '../secrets/secret-reasons.ts'
import { stringsIn } from '../secrets/strings-in.ts'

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

const literalIssues = (spec: unknown, isExempt: IsExempt): readonly SpecIssue[] =>
  scanValue(spec, isExempt, isManifest).map(({ path, ...suspect }) => ({
    path,
    reason: acceptsReferences(path) ? literalSecretReason(suspect) : misplacedSecretReason(suspect),
  }))

/**
 * Finds secrets, and wrong references to named secrets, in a spec that isn't validated yet, because other
 * errors would quote them. `value` has the contents of the spec's files. The errors never include a value.
 * Manifests are checked later, with their other errors.
 */
export const findSecrets = (source: YamlSource, text: string, value: unknown): readonly FieldError[] => {
  const isExempt = exemptionsIn([text, ...new Set(textsOf(value, 'files', 'content'))].join('\n'))
  const issues = [...referenceIssues(value), ...literalIssues(value, isExempt)]
  if (issues.length > 0) return locateIssues(source, issues.slice(0, MAX_SPEC_ERRORS))
  const comment = scanComments(text, isExempt)
  return comment === null
    ? []
    : [
        {
          path: '',
          line: comment.line,
          column: 1,
          value: null,
          reason: commentSecretReason(comment),
          nearest: null,
        },
      ]
}

/** A password often starts with a character that YAML reserves, and the syntax error would then quote it. */
export const withoutQuotedSecret = (text: string, error: FieldError): FieldError => {
  if (error.line === null || (error.value === null && !error.reason.includes(': type '))) return error
  const suspect = scanText(text.split('\n')[error.line - 1] ?? '', exemptionsIn(text))
  return suspect === null ? error : { ...error, value: null, reason: literalSecretReason(suspect) }
}
