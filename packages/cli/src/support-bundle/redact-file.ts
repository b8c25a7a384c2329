import { redactSecrets } from '@drover/protocol'
import { jsonText } from '../render/text/json-yaml.ts'
import { sanitizeText } from '../sanitize-text.ts'
import { MASK } from './spec-secrets.ts'

/** The ports of etcd, the API server and the kubelet, Services, registries, and the source of k3s releases. */
const PUBLIC_URL = /^[^/]*(?::(?:23[78]\d|644[34]|10250)|\.svc(?::\d+)?)\/|^[^/]*\/v2\/|^github\.com\//

/** Any other URL may be a webhook, whose secret is its path. */
const maskUrl = (url: string, scheme: string, rest: string): string =>
  PUBLIC_URL.test(rest) ? url : `${scheme}${rest.replace(/([/?]).+/, `$1${MASK}`)}`

const maskIfRandom = (word: string): string =>
  /[a-z]/.test(word) && /[A-Z]/.test(word) && /\d/.test(word) ? MASK : word

/** A bundle is given to strangers, so it masks more than `redactSecrets`, at the price of some harmless text. */
const redactText = (text: string, secrets: readonly string[]): string =>
  redactSecrets(text, secrets)
    .replaceAll(/(:\/\/)[^\s/"']{1,512}@/g, `$1${MASK}@`)
    .replaceAll(/\b(https?:\/\/)([^\s"'`\\]+)/g, maskUrl)
    .replaceAll(
      /((?:secret|(?:api|auth|join|private)[-_]?key)(?:=|\\?":\s?)\\?"?)[^\s"'\\,;&]+/gi,
      `$1${MASK}`,
    )
    // Base64, such as the lines of a key that a log has separated from their header.
    .replaceAll(/[A-Za-z0-9+/]{32,}={0,2}/g, maskIfRandom)

/** Formats a file of the bundle without secrets: text as it is, anything else as JSON. */
export const redactFile = (content: unknown, secrets: readonly string[]): string => {
  // Sanitising comes first, because removing a control character could join two parts of a secret.
  if (typeof content === 'string') return redactText(sanitizeText(content), secrets)
  const masked = JSON.stringify(content, (_, value: unknown) =>
    typeof value === 'string' ? redactText(value, secrets) : value,
  )
  return jsonText(JSON.parse(masked))
}
