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

/** Nothing but a secret has one of the first forms, so these are no guess. */
const CERTAIN_FORMATS = FORMATS.slice(0, 3)

export type FoundFormat = { readonly what: string; readonly piece: string; readonly isCertain: boolean }

/** Says what kind of secret a text has by its form, or returns null. */
export const secretFormatIn = (text: string): FoundFormat | null => {
  for (const format of text.length < 16 ? [] : FORMATS) {
    const [piece] = format[1].exec(text) ?? []
    if (piece !== undefined) return { what: format[0], piece, isCertain: CERTAIN_FORMATS.includes(format) }
  }
  return null
}

export const urlPasswordsIn = (text: string): readonly string[] =>
  text.includes('@') ? [...text.matchAll(URL_LOGIN)].map(([, password = '']) => password) : []
