import { hasHarmlessValues, isLiteral, isSecretAssignment, MAY_NAME_SECRET } from './secret-keys.ts'

// Secrets that are recognisable by their own form. Every pattern is bounded, because manifests can be large.
const FORMATS: readonly (readonly [what: string, pattern: RegExp])[] = [
  ['a k3s token', /\bK10[0-9a-f]{64}::|^(?=.*\d)[a-z0-9]{6}\.[a-z0-9]{16}$/],
  ['a Drover token', /\bdrv[a-z]\d?_[A-Za-z0-9]{8}/],
  ['a private key', /-----BEGIN [A-Z ]{0,20}PRIVATE KEY(?: BLOCK)?-----(?:\s|\\[nr]){0,80}[A-Za-z0-9+/]{4}/],
  [
    'a private key',
    /LS0tLS1CRUdJTiB(?:QUklWQVRF|SU0EgUFJJVkFUR|FQyBQUklWQVRF|PUEVOU1NI)|AGE-SECRET-KEY-1\w{20}/,
  ],
  [
    'an access token',
    /\b(?:gh[opsu]_\w{30}|github_pat_\w{30}|glpat-[\w-]{20}|xox[abp]-\d{6}|tskey-[\w-]{10})/,
  ],
  ['an access token', /(?<![\w-])eyJ[\w-]{8,500}\.eyJ[\w-]{8,4000}\.[\w-]{16}/],
  [
    'the URL of a webhook',
    /hooks\.slack\.com\/\w{1,12}\/\w{1,20}\/\w{1,20}\/\w|discord(?:app)?\.com\/api\/webhooks\/\d{1,24}\/\w|\.office\.com\/webhook\w{0,2}\/[\da-f]{8}|api\.telegram\.org\/bot\d{1,16}:\w|hc-ping\.com\/[\w-]{20}|\/hooks\/[a-z\d]{26}\b/,
  ],
]

const URL_LOGIN = /:\/\/[^\s:/@"']{0,128}:([^\s/@"']{1,256})@/g

/** Only real secrets match the first three formats, so a match is certain and not a guess. */
const CERTAIN_FORMATS = FORMATS.slice(0, 3)

type FoundFormat = { readonly what: string; readonly piece: string; readonly isCertain: boolean }

/** Says what kind of secret a text has by its form, or returns null. */
const secretFormatIn = (text: string): FoundFormat | null => {
  for (const format of text.length < 16 ? [] : FORMATS) {
    const [piece] = format[1].exec(text) ?? []
    if (piece !== undefined) return { what: format[0], piece, isCertain: CERTAIN_FORMATS.includes(format) }
  }
  return null
}

const urlPasswordsIn = (text: string): readonly string[] =>
  text.includes('@') ? [...text.matchAll(URL_LOGIN)].map(([, password = '']) => password) : []

/**
 * Something that looks like a secret. `what` describes the secret without revealing it, `key` is the key that
 * it is assigned to, and `piece` is the matched text, which is used to find the line. `isCertain` is true if
 * the text is definitely a secret.
 */
export type Suspect = {
  readonly what: string
  readonly key: string | null
  readonly piece: string
  readonly isCertain?: boolean
}
export type LocatedSuspect = Suspect & { readonly path: readonly (string | number)[] }

/** Returns the strings to search for in order to find the line of a suspected secret. */
export const cluesOf = ({ piece, key }: Suspect): readonly string[] => [
  piece.trim().split('\n', 1).join(''),
  ...(key === null ? [] : [key]),
]

/** A comment with which the user says that a line has no secret. */
export const NOT_A_SECRET = '# not a secret'

/** Returns true if a piece of text is on a line with the `# not a secret` comment. */
type IsExempt = (piece: string) => boolean

export const exemptionsIn = (text: string): IsExempt => {
  const lines = text.includes(NOT_A_SECRET)
    ? text.split('\n').filter((line) => line.includes(NOT_A_SECRET))
    : []
  const joined = lines.slice(0, 100).join('\n')
  return (piece) => joined.includes(piece.trim())
}

const ASSIGNMENT =
  /(?<![\w./$-]|\$\{)([\w.-]{1,80})["']?( ?[:=] {0,8}| is )(?:"([^"\n]{1,500})"|'([^'\n]{1,500})'|([^\s"',;&]{1,500}))/g
const STARTS_LINE = /^\s*(?:- |export )?["']?$/
const CODE = /[$([{`]|^[A-Za-z_]+\.[A-Za-z_.]+$/
const EXAMPLE_PASSWORD = /^(?:pass(?:word|wd)?|pwd|secret)$/i

/**
 * In prose and source code, a key name can be followed by any word. A value there counts as a secret only if
 * it has both letters and digits.
 */
const hasLettersAndDigits = (value: string): boolean => /^(?=.*\d)(?=.*[A-Za-z])\S{6,}$/.test(value)

const isSetting = (line: string, { 0: found, 2: separator, 5: bare, index }: RegExpExecArray): boolean =>
  STARTS_LINE.test(line.slice(0, index)) &&
  (bare === undefined || (/^[:=]/.test(separator ?? '') && line.slice(index + found.length).trim() === ''))

const assignmentIn = (line: string, isExempt: IsExempt): RegExpExecArray | undefined =>
  [...line.matchAll(ASSIGNMENT)].find((found) => {
    const [, key = '', , double, single, bare = ''] = found
    const value = double ?? single ?? bare
    const isCertain = isSetting(line, found) && !/^(?:\$|\{|\[)|\(/.test(bare)
    return (
      isSecretAssignment(key, value) &&
      (isCertain || (hasLettersAndDigits(value) && !CODE.test(bare))) &&
      !isExempt(value)
    )
  })

const MAX_LINE_LENGTH = 2000

const suspectInLine = (line: string, isExempt: IsExempt): Suspect | null => {
  const isComment = /^\s*#/.test(line)
  const isReal = (password: string): boolean =>
    isLiteral(password) && !(isComment && EXAMPLE_PASSWORD.test(password)) && !isExempt(password)
  const password = urlPasswordsIn(line).find(isReal)
  if (password !== undefined) return { what: 'a password in a URL', key: null, piece: password }
  const [piece, key] =
    (MAY_NAME_SECRET.test(line) ? assignmentIn(line.slice(0, MAX_LINE_LENGTH), isExempt) : undefined) ?? []
  return piece === undefined || key === undefined ? null : { what: `the value of ${key}`, key, piece }
}

/** Finds the first secret in a string, a comment or a file of any format. */
export const scanText = (text: string, isExempt: IsExempt): Suspect | null => {
  const format = secretFormatIn(text)
  if (format !== null && !isExempt(text)) return { ...format, key: null }
  for (const line of text.split('\n')) {
    const suspect = suspectInLine(line, isExempt)
    if (suspect !== null) return suspect
  }
  return null
}

/** Finds the first secret in the comments of a YAML text, and returns it with its line number. */
export const scanComments = (
  text: string,
  isExempt: IsExempt,
): (Suspect & { readonly line: number }) | null => {
  const comments = text.split('\n').map((line) => /(?:^|\s)#.*/.exec(line)?.[0] ?? '')
  for (const [at, comment] of comments.entries()) {
    // A private key's header matches only if key data follows, so append the next line's comment.
    const next = comment.endsWith('KEY-----') ? (comments[at + 1] ?? '').replace('#', '') : ''
    const suspect = comment === '' ? null : scanText(`${comment}${next}`, isExempt)
    if (suspect !== null) return { ...suspect, line: at + 1 }
  }
  return null
}

type Fields = Readonly<Record<string, unknown>>

const isCollection = (value: unknown): value is Fields => typeof value === 'object' && value !== null

/** The key that a value is assigned to. For `{ name, value }`, as in a container's `env`, that is the name. */
const assignedKeyOf = (parent: Fields, key: string): string =>
  key === 'value' && typeof parent['name'] === 'string' ? parent['name'] : key

const suspectInField = (key: string | null, value: unknown, isExempt: IsExempt): Suspect | null => {
  if (typeof value !== 'string' && typeof value !== 'number') return null
  const text = String(value)
  if (key !== null && isSecretAssignment(key, text) && !isExempt(text))
    return {
      what: `the value of ${key}`,
      key,
      piece: text,
      isCertain: secretFormatIn(text)?.isCertain === true,
    }
  const suspect = scanText(text, isExempt)
  return suspect === null ? null : { ...suspect, key: suspect.key ?? key }
}

/** Finds the secrets in parsed YAML. `skips` excludes a value and everything below it. */
export const scanValue = (
  root: unknown,
  isExempt: IsExempt,
  skips: (path: LocatedSuspect['path']) => boolean = () => false,
): readonly LocatedSuspect[] => {
  const found: LocatedSuspect[] = []
  const walk = (parent: unknown, above: LocatedSuspect['path'], isBelowHarmless: boolean): void => {
    if (!isCollection(parent)) return
    const isHarmless = isBelowHarmless || hasHarmlessValues(String(above.at(-1)))
    const isList = Array.isArray(parent)
    for (const [key, value] of Object.entries(parent)) {
      const path = [...above, isList ? Number(key) : key]
      if (skips(path)) continue
      const assignedKey = isHarmless ? null : assignedKeyOf(parent, key)
      const suspect = suspectInField(assignedKey, value, isExempt)
      if (suspect !== null) found.push({ ...suspect, path })
      walk(value, path, isHarmless)
    }
  }
  walk(root, [], false)
  return found
}
