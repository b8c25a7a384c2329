import type { SecretMask } from '../core/secret-mask.ts'

/** The fields of facts that quote k3s, Helm or Kubernetes. */
const MESSAGE_FIELDS: ReadonlySet<string> = new Set(['said', 'lastFatal', 'evidence'])
/** A mask can be longer than what it hides, and no message's limit is lower than this. */
const SAFE_LENGTH = 400

/** Masks named secrets in the messages of a fact. */
export const maskFact = (fact: unknown, mask: SecretMask): unknown => {
  if (typeof fact !== 'object' || fact === null) return fact
  if (Array.isArray(fact)) return fact.map((item) => maskFact(item, mask))
  return Object.fromEntries(
    Object.entries(fact).map(([key, value]: [string, unknown]) => [
      key,
      typeof value === 'string' && MESSAGE_FIELDS.has(key)
        ? mask(value).slice(0, Math.max(value.length, SAFE_LENGTH))
        : maskFact(value, mask),
    ]),
  )
}
