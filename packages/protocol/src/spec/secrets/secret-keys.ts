// Secrets that are recognisable only by the key that they are assigned to.

/** Splits `adminPassword`, `DB_PASSWORD` or `api-key` into lower-case words. */
export const wordsOf = (key: string): string =>
  key
    .replaceAll(/(?<=[a-z\d])(?=[A-Z])/g, ' ')
    .replaceAll(/[^A-Za-z\d]+/g, ' ')
    .trim()
    .toLowerCase()

/** Any literal under these keys is a secret. */
const CERTAIN_KEY =
  /(?:pass(?:word|wd|phrase)|token|(?<!proxy|cgi|grpc|wsgi|first|second) pass|api ?key|secret access key|client key data|(?:client|cookie|jwt|session|shared) ?secret)$/
/** These keys hold either a secret, or the name of a Kubernetes Secret or of one of its keys. */
const AMBIGUOUS_KEY =
  /(?:secret|credentials?|^auth|authorization|(?:secret|private|encryption|master|signing|licen[sc]e|routing|service|auth|join|app) ?key)$/
const SWITCH_OR_REFERENCE_KEY = /^(?:existing|use|enable|disable|automount|allow|require|generate) /

/** Below these keys, values are names, selectors or encrypted. */
const HARMLESS_PARENT =
  /^existing|secret ?keys$|(?:^| )refs?$|key (?:names|mapping)$|^encrypted data$|labels$|selector$/

const NOT_A_VALUE: readonly RegExp[] = [
  /^(?:true|false|yes|no|on|off|none|nil|null|auto|enabled|disabled|optional|required|string|[\W_]*|x{3,}|\d{1,3}|\d+[smhd])$/i,
  // References, templates and placeholders.
  /\$[{(]|\{\{|^\$(?:[A-Z_][A-Z\d_]*|\d|__\w+\{.*|[\w-]+[.:][\w.:-]+)$|^<.*>$|^%.*%$|^\{[A-Za-z_][\w.-]*\}$|^__\w+__$/,
  /^(?:vault|env|file|secret|ref\+\w+|op|https?|arn):|^ENC\[|^[.~]?\/[\w./-]*$/,
  // Password hashes and certificates.
  /^\$(?:2[abxy]|[156y]|apr1|argon2\w+|scrypt|pbkdf2[\w-]*)\$|^\{S?SHA\d*\}|^sha\d+:|^-----BEGIN (?:CERT|PUBLIC)/,
]

/** Whether a text is a value itself, and not a switch, a reference, a path or a hash. */
export const isLiteral = (value: string): boolean => !NOT_A_VALUE.some((pattern) => pattern.test(value))

const IDENTIFIER_PATTERN =
  /^(?:[a-z\d./_-]+|[A-Z\d]+(?:_[A-Z\d]+)+|[A-Z]+|[A-Z]?[a-z\d]+(?:[A-Z][a-z]{2,}|ID|URL)*)$/

const isRandom = (part: string): boolean => part.length >= 16 && /\d/.test(part)

const isName = (value: string): boolean =>
  IDENTIFIER_PATTERN.test(value) && !value.split(/[./_-]/).some(isRandom)

const isCredential = (value: string): boolean =>
  /^(?:Bearer|Basic) \S{8,}$/.test(value) || (!/\s/.test(value) && !isName(value))

/** A cheap first test that rules out most keys and texts. */
export const MAY_NAME_SECRET = /pass|token|secret|key|credential|auth/i

/** Whether `value` is a secret, judging by its key. Keys with a slash are labels and annotations. */
export const isSecretAssignment = (key: string, value: string): boolean => {
  if (key.length > 100 || key.includes('/') || !MAY_NAME_SECRET.test(key)) return false
  const words = wordsOf(key)
  if (SWITCH_OR_REFERENCE_KEY.test(words) || !isLiteral(value.slice(0, 500).trim())) return false
  if (CERTAIN_KEY.test(words)) return wordsOf(value.slice(0, 200)) !== words
  return AMBIGUOUS_KEY.test(words) && isCredential(value.slice(0, 500).trim())
}

export const hasHarmlessValues = (key: string): boolean => HARMLESS_PARENT.test(wordsOf(key.slice(0, 100)))
