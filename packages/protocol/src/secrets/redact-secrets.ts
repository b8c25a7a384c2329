const MASK = '[secret]'

/** Key names that precede a secret in config files, flags, JSON and connection strings. */
const SECRET_KEY_NAMES =
  '(?:token|password|passwd|secret[-_]?(?:access[-_]?)?key|access[-_]?key(?:[-_]?id)?|client-(?:key|certificate)-data)'

/**
 * Patterns for k3s, datastore, S3 and Drover secrets, each with its replacement. A log line can be many kB
 * long, so each pattern is anchored by its context or bounded in length to keep matching linear.
 */
const SECRET_PATTERNS: readonly (readonly [form: RegExp, mask: string])[] = [
  [/K10[0-9a-f]{20,64}(?:::[^\s"'\\]*)?/g, MASK],
  [/\b[a-z0-9]{6}\.[a-z0-9]{16}\b/g, MASK],
  [/\bdrv[a-z]1_[a-z2-7_]{8,}/g, MASK],
  [/(?<![\w-])eyJ[\w-]{8,}\.[\w-]{8,}(?:\.[\w-]*)?/g, MASK], // A service account token.
  [/-----BEGIN [A-Z0-9 ]+-----[\s\S]*?(?:-----END [A-Z0-9 ]+-----|$)/g, MASK],
  [/\b(bearer|basic)\s+[A-Za-z0-9._~+/=-]{8,}/gi, `$1 ${MASK}`],
  // A MySQL DSN such as mysql://user:password@tcp(…). The MySQL driver also prints it without the scheme.
  [/(:\/\/[^\s:/@"']{0,128}:)[^\s@"']{1,512}(?=@)/g, `$1${MASK}`],
  [/(?<![^\s"'=(])([^\s:/@"']{1,128}:)[^\s/@"']{1,512}(?=@(?:tcp|unix)\()/g, `$1${MASK}`],
  // k3s logs a new secrets-encryption key as its name followed by the key itself.
  [/(secrets-encryption key:\s{1,4}\[\{[^\s{}"']{1,128}\s)[^\s{}"']+/g, `$1${MASK}`],
  // NAME=value or "name":"value", with plain quotes, escaped quotes or no quotes.
  [new RegExp(String.raw`(${SECRET_KEY_NAMES}["']?\s?[=:]\s?["'])(?:\\.|[^"'\\])+`, 'gi'), `$1${MASK}`],
  [new RegExp(String.raw`(${SECRET_KEY_NAMES}(?:\\["'])?\s?[=:]\s?\\["'])[^"'\\]+`, 'gi'), `$1${MASK}`],
  [new RegExp(String.raw`(${SECRET_KEY_NAMES}=)[^\s"'\\,;&]+`, 'gi'), `$1${MASK}`],
  [new RegExp(String.raw`((?<![\w-])--[a-z0-9-]*${SECRET_KEY_NAMES}\s+)[^\s"'-][^\s"']*`, 'gi'), `$1${MASK}`],
  [new RegExp(String.raw`(\b${SECRET_KEY_NAMES}:\s+)[^\s"']{8,}`, 'gi'), `$1${MASK}`],
]

/** Masks the given secrets, and anything that looks like a secret, in text that will be shown to users. */
export const redactSecrets = (text: string, secrets: readonly string[]): string => {
  const known = secrets.filter((secret) => secret.length >= 4).toSorted((a, b) => b.length - a.length)
  const without = known.reduce((rest, secret) => rest.replaceAll(secret, MASK), text)
  return SECRET_PATTERNS.reduce((rest, [pattern, mask]) => rest.replaceAll(pattern, mask), without)
}
