// A template refers to a host as ${host:name}, ${label:KEY} or ${label:KEY:-DEFAULT}. A second $ in front
// makes any of them literal text. KEY|bool, KEY|number and KEY|text give a value of that type.
import { normalizeBoolean } from '../spec/normalize/shorthands.ts'

/** What a template can know about a host. */
export type TemplateHost = { readonly name: string; readonly labels: Readonly<Record<string, string>> }

const LABEL = String.raw`label:([A-Za-z0-9][\w./-]*)(?:\|(bool|number|text))?(?::-([^{}]*))?`
const ESCAPE_OR_PLACEHOLDER = new RegExp(
  String.raw`\$(\$\{(?:host|label):)|\$\{(?:host:name|${LABEL})\}`,
  'g',
)
/** `${host:-default}` and `${label:0:3}` are shell syntax. */
const NEAR_MISS = /\$\{(?:host|labels?)[:.][A-Za-z}][^\s}]{0,80}\}?/

export const HOST_NAME_PLACEHOLDER = '${host:name}'

export const hasPlaceholderSyntax = (text: string): boolean => /\$\{(?:host|labels?)[:.]/.test(text)

/** Returns the first text that looks like a placeholder and isn't one. */
export const findMalformedPlaceholder = (text: string): string | undefined =>
  NEAR_MISS.exec(text.replaceAll(ESCAPE_OR_PLACEHOLDER, ' '))?.[0]

/** Lists the placeholders in a text, as written. */
export const placeholdersIn = (text: string): readonly string[] =>
  [...text.matchAll(ESCAPE_OR_PLACEHOLDER)].flatMap(([found, escaped]) =>
    escaped === undefined ? found : [],
  )

const labelOf = ({ labels }: TemplateHost, key: string): string | undefined =>
  Object.hasOwn(labels, key) ? labels[key] : undefined

/** Returns the keys of the labels that the placeholders need, and the host doesn't have. */
export const missingLabelsOf = (placeholders: readonly string[], host: TemplateHost): readonly string[] => {
  const keys = [...placeholders.join(' ').matchAll(ESCAPE_OR_PLACEHOLDER)].flatMap(([, , key, , fallback]) =>
    key !== undefined && fallback === undefined && labelOf(host, key) === undefined ? key : [],
  )
  return [...new Set(keys)]
}

/** Returns a text as a YAML boolean or number, or null if it isn't of that type. */
export const literalOf = (text: string, type: string | undefined): string | null => {
  // YAML 1.1 would read a number with leading zeros as octal.
  if (type === 'number') return /^-?\d+(?:\.\d+)?$/.test(text) ? text.replace(/^(-?)0+(?=\d)/, '$1') : null
  const value = normalizeBoolean(text)
  return type === 'bool' && typeof value === 'boolean' ? String(value) : null
}

export type LabelPlaceholder = {
  readonly key: string
  readonly type: string | undefined
  readonly fallback: string | undefined
}

const ONLY_LABEL = new RegExp(String.raw`^\$\{${LABEL}\}$`)

/** Returns null unless the text is exactly one placeholder for a label. */
export const parseLabelPlaceholder = (text: string): LabelPlaceholder | null => {
  const [, key, type, fallback] = ONLY_LABEL.exec(text) ?? []
  return key === undefined ? null : { key, type, fallback }
}

/** Gives a type to a placeholder that has none. */
export const withType = (placeholder: string, type: string): string =>
  placeholder.replace(/^\$\{label:[\w./-]+/, (start) => `${start}|${type}`)

export const labelKeysOf = (placeholders: readonly string[]): readonly string[] => [
  ...new Set(placeholders.flatMap((text) => parseLabelPlaceholder(text)?.key ?? [])),
]

/** Returns the first label, or default, that doesn't have the type that its placeholder asks for. */
export const findMistypedLabel = (
  placeholders: readonly string[],
  host: TemplateHost,
): { readonly key: string; readonly value: string; readonly expected: string } | undefined =>
  placeholders
    .flatMap((text) => parseLabelPlaceholder(text) ?? [])
    .flatMap(({ key, type, fallback }) => {
      const value = labelOf(host, key) ?? fallback
      const takesAnything = type === undefined || type === 'text'
      if (takesAnything || value === undefined || literalOf(value, type) !== null) return []
      return { key, value, expected: type === 'bool' ? 'true or false' : 'a number' }
    })[0]

/**
 * Replaces placeholders and escapes in one pass. An inserted value is never interpreted as a placeholder or
 * as a reference to a secret.
 */
export const fillPlaceholders = (text: string, host: TemplateHost): string =>
  text.replaceAll(
    ESCAPE_OR_PLACEHOLDER,
    (_found, ...[escaped, key, type, fallback]: readonly (string | undefined)[]) => {
      if (escaped !== undefined) return escaped
      const value = key === undefined ? host.name : labelOf(host, key)
      const text = value?.replaceAll('${secret:', () => '$${secret:') ?? fallback ?? ''
      return literalOf(text, type) ?? text
    },
  )

/** Returns labels with which each placeholder gets the given value. */
export const labelsFromValues = (values: Readonly<Record<string, string>>): TemplateHost['labels'] =>
  Object.fromEntries(
    Object.entries(values)
      .flatMap(([text, value]) => {
        const label = parseLabelPlaceholder(text)
        const isDefault =
          label?.fallback !== undefined && value === fillPlaceholders(text, { name: '', labels: {} })
        return label === null || isDefault ? [] : { ...label, value }
      })
      // A typed value has lost its original spelling, so an untyped one wins.
      .toSorted((a, b) => Number(a.type === undefined) - Number(b.type === undefined))
      .map(({ key, value }) => [key, value]),
  )
