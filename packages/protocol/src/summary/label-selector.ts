type Labels = Readonly<Record<string, string>>

/** A parsed label selector, in the syntax of kubectl. */
export type LabelSelector = { readonly text: string; readonly matches: (labels: Labels) => boolean }

type LabelMatcher = (value: string | undefined) => boolean

const KEY = String.raw`[A-Za-z0-9][\w./-]*`
const VALUE = String.raw`\s*[\w.-]*\s*`

const valuesIn = (list: string): readonly string[] => list.split(',').map((value) => value.trim())

const isOneOf = (list: string): LabelMatcher => {
  const values = new Set<string | undefined>(valuesIn(list))
  return (value) => values.has(value)
}

const isNoneOf = (list: string): LabelMatcher => {
  const isListed = isOneOf(list)
  return (value) => !isListed(value)
}

const integerOf = (value = ''): number => (/^\d+$/.test(value) ? Number(value) : Number.NaN)

/** Each pattern captures the key and then the operand. As in Kubernetes, `!=` and `notin` match a missing key. */
const SELECTOR_FORMS: readonly (readonly [pattern: string, test: (operand: string) => LabelMatcher])[] = [
  [`(${KEY})`, () => (value) => value !== undefined],
  [String.raw`!\s*(${KEY})`, () => (value) => value === undefined],
  [String.raw`(${KEY})\s*==?(${VALUE})`, isOneOf],
  [String.raw`(${KEY})\s*!=(${VALUE})`, isNoneOf],
  [String.raw`(${KEY})\s+in\s*\(([\w.,\s-]*)\)`, isOneOf],
  [String.raw`(${KEY})\s+notin\s*\(([\w.,\s-]*)\)`, isNoneOf],
  [String.raw`(${KEY})\s*>\s*(\d+)`, (limit) => (value) => integerOf(value) > Number(limit)],
  [String.raw`(${KEY})\s*<\s*(\d+)`, (limit) => (value) => integerOf(value) < Number(limit)],
]

const parseRequirement = (text: string): ((labels: Labels) => boolean) | null => {
  for (const [pattern, testOf] of SELECTOR_FORMS) {
    const [, key, operand = ''] = new RegExp(`^${pattern}$`).exec(text.trim()) ?? []
    if (key === undefined) continue
    const test = testOf(operand)
    return (labels) => test(Object.hasOwn(labels, key) ? labels[key] : undefined)
  }
  return null
}

const COMMA_OUTSIDE_PARENTHESES = /,(?![^(]*\))/

export const LABEL_SELECTOR_SYNTAX =
  "key=value, key!=value, 'key in (a,b)', 'key notin (a,b)', key or '!key', separated by commas"

/** Returns the selector, or the first part of the text that isn't one. */
export const parseLabelSelector = (text: string): LabelSelector | { readonly invalid: string } => {
  const parts = text.split(COMMA_OUTSIDE_PARENTHESES)
  const requirements = parts.map(parseRequirement)
  const invalid = parts[requirements.indexOf(null)]
  return invalid === undefined
    ? { text, matches: (labels) => requirements.every((isMet) => isMet?.(labels)) }
    : { invalid: invalid.slice(0, 100) }
}

/** Formats the selector that matches all these labels. */
export const formatLabels = (labels: Labels): string =>
  Object.entries(labels)
    .map(([key, value]) => `${key}=${value}`)
    .join(',')

/** Whether `labels` has every label of `select`, with the same value. */
export const hasLabels = (labels: Labels, select: Labels): boolean =>
  Object.entries(select).every(([key, value]) => Object.hasOwn(labels, key) && labels[key] === value)
