// A template refers to a host as ${host:name}, ${label:KEY} or ${label:KEY:-DEFAULT}. A second $ in front
// makes any of them literal text.

/** What a template can know about a host. */
export type TemplateHost = { readonly name: string; readonly labels: Readonly<Record<string, string>> }

const LABEL = String.raw`label:([A-Za-z0-9][\w./-]*)(?::-([^{}]*))?`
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
  const keys = [...placeholders.join(' ').matchAll(ESCAPE_OR_PLACEHOLDER)].flatMap(([, , key, fallback]) =>
    key !== undefined && fallback === undefined && labelOf(host, key) === undefined ? key : [],
  )
  return [...new Set(keys)]
}

/**
 * Replaces placeholders and escapes in one pass. An inserted value is never interpreted as a placeholder or
 * as a reference to a secret.
 */
export const fillPlaceholders = (text: string, host: TemplateHost): string =>
  text.replaceAll(
    ESCAPE_OR_PLACEHOLDER,
    (_found, ...[escaped, key, fallback]: readonly (string | undefined)[]) => {
      if (escaped !== undefined) return escaped
      const value = key === undefined ? host.name : labelOf(host, key)
      return value?.replaceAll('${secret:', () => '$${secret:') ?? fallback ?? ''
    },
  )
