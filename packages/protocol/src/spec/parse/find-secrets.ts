import type { FieldError } from '../../resources/problem.ts'
import { isScalar, visit } from 'yaml'
import { MAX_SPEC_ERRORS, positionOf, type YamlSource } from '../errors/spec-error.ts'

const SECRET_KEYS = /token|passw|secret|private-?key|credential/i
const HARMLESS_KEYS =
  /^(?:secrets-encryption(?:-provider)?|image-credential-provider-(?:bin-dir|config)|token-file|agent-token-file|service-account-.*|existingSecret|secretName|imagePullSecrets)$/
/** Matches a k3s token, a Drover join or API token, a bootstrap token or a private key. */
const SECRET_VALUES =
  /\bK10[0-9a-f]{64}::|\bdrv[a-z]\d?_[A-Za-z0-9]{8}|^[a-z0-9]{6}\.[a-z0-9]{16}$|-----BEGIN [A-Z ]*PRIVATE KEY-----/

const REASON =
  "secrets don't belong in a spec: Drover creates the tokens itself, keeps them encrypted, and gives them only to the hosts that need them"

/** Finds keys and values in a spec that look like secrets. The errors never include the values. */
export const findSecrets = ({ doc, lines }: YamlSource): readonly FieldError[] => {
  const faults: FieldError[] = []
  const add = (offset: number | undefined, path: string): void => {
    faults.push({ path, ...positionOf(lines, offset ?? 0), value: null, reason: REASON, nearest: null })
  }
  visit(doc, {
    Pair: (_key, { key }) => {
      if (!isScalar(key) || typeof key.value !== 'string' || key.value.includes('/')) return
      if (SECRET_KEYS.test(key.value) && !HARMLESS_KEYS.test(key.value)) add(key.range?.[0], key.value)
    },
    Scalar: (key, node) => {
      if (key !== 'key' && typeof node.value === 'string' && SECRET_VALUES.test(node.value))
        add(node.range?.[0], '')
    },
  })
  return faults.slice(0, MAX_SPEC_ERRORS)
}
