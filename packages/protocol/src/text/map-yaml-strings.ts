import { isCollection, isMap, isPair, isScalar, Lexer, parseDocument, type Range, visit } from 'yaml'

/** Where a string is in its YAML document. `isPlain` means that it has no quotes. */
export type StringPlace = { readonly keys: readonly string[]; readonly isPlain: boolean }

/** How the strings of a YAML text are rewritten. */
export type StringMapper = {
  /** A cheap test that is true for every text that `replace` may change. */
  readonly mayChange: (text: string) => boolean
  readonly replace: (text: string, place?: StringPlace) => string
  /** Whether a string's replacement is a boolean or a number, which is written without quotes. */
  readonly isLiteral?: (text: string, replaced: string) => boolean
  /** Whether the string under this key is YAML itself. `sibling` reads another key of the same map. */
  readonly nestsYaml: (key: string, sibling: (key: string) => unknown) => boolean
}

type Edit = { readonly range: Range; readonly text: string }

/**
 * Matches a text that consists of one reference. Such a reference stands for the complete file, and not for a
 * string in the file.
 */
const ONLY_REFERENCE = /^\$\{\w+:[^{}]+\}\s*$/

/** JSON allows these characters in a string, but YAML 1.1 refuses them or reads them as line breaks. */
const UNSAFE_IN_YAML = /[\u007F-\u009F\u2028\u2029\uFEFF\uFFFE\uFFFF]/g

const quote = (text: string): string =>
  JSON.stringify(text).replaceAll(
    UNSAFE_IN_YAML,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  )

const isNested = (ancestors: readonly unknown[], { nestsYaml }: StringMapper): boolean => {
  const [map, pair] = ancestors.slice(-2)
  return (
    isPair(pair) &&
    isScalar(pair.key) &&
    nestsYaml(String(pair.key.value), (key) => (isMap(map) ? map.get(key) : undefined))
  )
}

const replaceString = (
  text: string,
  { ancestors, isPlain }: { readonly ancestors: readonly unknown[]; readonly isPlain: boolean },
  mapper: StringMapper,
): string => {
  const keys = ancestors.filter(isPair).map(({ key }) => String(key))
  const replace: StringMapper['replace'] = (inner, place) =>
    mapper.replace(inner, { isPlain: place?.isPlain === true, keys: [...keys, ...(place?.keys ?? [])] })
  const nested = isNested(ancestors, mapper) ? mapYamlStrings(text, { ...mapper, replace }) : null
  return nested ?? mapper.replace(text, { keys, isPlain })
}

const MAX_BRACKET_DEPTH = 100

/** The parser needs about a kilobyte for each bracket that is open, or that closes nothing. */
const hasDeepBrackets = (text: string): boolean => {
  let depth = 0
  for (const token of new Lexer().lex(text)) {
    if (token === '[' || token === '{') depth += 1
    if (token === ']' || token === '}') depth -= 1
    if (Math.abs(depth) > MAX_BRACKET_DEPTH) return true
  }
  return false
}

/** Returns null unless the text is one map or list. */
const editsOf = (text: string, mapper: StringMapper): readonly Edit[] | null => {
  if (hasDeepBrackets(text)) return null
  const document = parseDocument(text, { schema: 'failsafe', uniqueKeys: false, logLevel: 'silent' })
  if (document.errors.length > 0) return null
  if (!isCollection(document.contents)) return document.contents === null ? [] : null
  const edits: Edit[] = []
  visit(document, {
    Scalar: (_key, { value, range, type }, ancestors) => {
      if (typeof value !== 'string' || !mapper.mayChange(value) || !range) return
      const replaced = replaceString(value, { ancestors, isPlain: type === 'PLAIN' }, mapper)
      const written = mapper.isLiteral?.(value, replaced) === true ? replaced : quote(replaced)
      // A block scalar's range includes its last line break.
      const end = type?.startsWith('BLOCK') === true ? '\n' : ''
      if (replaced !== value) edits.push({ range, text: `${written}${end}` })
    },
  })
  return edits
}

const applyEdits = (text: string, edits: readonly Edit[]): string =>
  edits.reduceRight(
    (rest, { range: [start, end], text: quoted }) => `${rest.slice(0, start)}${quoted}${rest.slice(end)}`,
    text,
  )

/**
 * Rewrites the strings in a YAML text, and writes each changed string in quotes. All other bytes are
 * preserved, because k3s and Helm read YAML 1.1, where re-serialising `0644` or `yes` would change the
 * meaning. Returns null if a document that may need changes isn't valid YAML.
 */
export const mapYamlStrings = (text: string, mapper: StringMapper): string | null => {
  if (ONLY_REFERENCE.test(text) && mapper.mayChange(text)) return mapper.replace(text)
  const documents = text.split(/^(?=---(?:\s|$))/m).map((document) => {
    const edits = mapper.mayChange(document) ? editsOf(document, mapper) : []
    return edits === null ? null : applyEdits(document, edits)
  })
  return documents.includes(null) ? null : documents.join('')
}

/** Keys whose strings are YAML or JSON themselves, such as a HelmChart's values or a config file in a Secret. */
export const isYamlKeyInManifest = (key: string): boolean =>
  /^valuesContent$|\.(?:ya?ml|json|dockerconfigjson)$/.test(key)
