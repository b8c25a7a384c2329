import { findSecretReferences, hasMalformedReference } from '../../secrets/references.ts'
import { findYamlSecretReferences } from '../../secrets/substitute.ts'
import { fieldAt, type KubeObject } from './manifest-objects.ts'
import { cluesOf, exemptionsIn, scanComments, scanValue } from '../secrets/scan-for-secrets.ts'
import {
  commentSecretReason,
  literalKubernetesSecretReason,
  literalSecretReason,
  MALFORMED_REFERENCE,
  REFERENCE_IN_KEY,
  type SecretGuess,
} from '../secrets/secret-reasons.ts'
import { type FoundString, stringsIn } from '../secrets/strings-in.ts'

const MAY_REFER = /\$\{+ *secret/i

/** Fields that can't take a secret, by the object's kind and the field's path, with the reason. */
const REFUSED_FIELDS: readonly (readonly [RegExp, string])[] = [
  [/^\w* (?:apiVersion|kind|metadata\.name(?:space)?)$/, "can't refer to a secret, because plans show it"],
  [
    /^Secret data\.|^ConfigMap binaryData\./,
    "is base64, so it can't refer to a secret: use a Secret's stringData",
  ],
  [/^HelmChart spec\.set\./, "can't refer to a secret, because Helm's job logs it: use valuesContent"],
]

const referenceReason = (kind: string, { path, text, isKey }: FoundString): string | undefined => {
  if (hasMalformedReference(text)) return MALFORMED_REFERENCE
  if (findSecretReferences(text).length === 0) return undefined
  return isKey
    ? REFERENCE_IN_KEY
    : REFUSED_FIELDS.find(([field]) => field.test(`${kind} ${path.join('.')}`))?.[1]
}

const referenceError = ({ kind, name, fields, text }: KubeObject): string | undefined => {
  if (!MAY_REFER.test(text)) return undefined
  for (const found of stringsIn(fields, (one) => MAY_REFER.test(one))) {
    const reason = referenceReason(kind, found)
    if (reason !== undefined) return `${found.path.join('.')} of ${kind} ${name} ${reason}`
  }
  return findYamlSecretReferences(text) === null
    ? `${kind} ${name} refers to a secret, so it must be strictly valid YAML: check its quotes and indentation`
    : undefined
}

const valuesOf = (map: unknown): readonly string[] =>
  typeof map === 'object' && map !== null
    ? Object.values(map).flatMap((value: string | null) =>
        value === null || value === '' ? [] : String(value),
      )
    : []

/**
 * True if a Kubernetes Secret contains literal values. If its `stringData` refers to a named secret, the
 * other `stringData` entries, such as a user name, may be literal.
 */
const hasLiteralData = ({ kind, fields }: KubeObject, isExempt: (piece: string) => boolean): boolean => {
  if (kind !== 'Secret') return false
  const texts = valuesOf(fieldAt(fields, 'stringData'))
  const hasReference = texts.some((text) => findSecretReferences(text).length > 0)
  return ![...valuesOf(fieldAt(fields, 'data')), ...(hasReference ? [] : texts)].every(isExempt)
}

const errorOf = (object: KubeObject): string | undefined =>
  referenceError(object) ??
  (hasLiteralData(object, exemptionsIn(object.text)) ? literalKubernetesSecretReason(object.name) : undefined)

/** Returns why a manifest's Secrets, or its references to named secrets, aren't allowed. Null if they are. */
export const manifestSecretError = (objects: readonly KubeObject[]): string | null => {
  for (const object of objects) {
    const error = errorOf(object)
    if (error !== undefined) return error
  }
  return null
}

/** Returns the first thing in each object that looks like a secret. */
export const manifestSecretGuesses = (objects: readonly KubeObject[]): readonly SecretGuess[] =>
  objects.flatMap(({ kind, name, fields, text }) => {
    // The schemas of CRDs are large, and describe secrets with examples.
    if (kind === 'CustomResourceDefinition') return []
    const isExempt = exemptionsIn(text)
    const [suspect] = scanValue(fields, isExempt)
    if (suspect !== undefined) {
      const reason = literalSecretReason(suspect, ` at ${suspect.path.join('.')} of ${kind} ${name}`)
      return [{ reason, clues: cluesOf(suspect) }]
    }
    const comment = scanComments(text, isExempt)
    return comment === null
      ? []
      : [{ reason: commentSecretReason(comment, ` in ${kind} ${name}`), clues: cluesOf(comment) }]
  })
