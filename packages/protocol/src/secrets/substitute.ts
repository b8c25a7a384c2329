import { isCollection, isPair, isScalar, parseDocument, type Range, visit } from 'yaml'
import { DroverError } from '../errors/index.ts'
import { findSecretReferences, hasSecretSyntax, replaceReferences, type SecretValues } from './references.ts'

type Replace = (text: string) => string
type Edit = { readonly range: Range; readonly text: string }

/** Keys whose strings are YAML or JSON themselves, such as a HelmChart's values or a config file in a Secret. */
const NESTING_KEY = /^valuesContent$|\.(?:ya?ml|json|dockerconfigjson)$/

/** The secret is the complete file then, and not a string in it. */
const ONLY_REFERENCE = /^\$\{secret:[^{}]+\}\s*$/

/** JSON allows these characters in a string, but YAML 1.1 refuses them or reads them as line breaks. */
const UNSAFE_IN_YAML = /[\u007F-\u009F\u2028\u2029\uFEFF\uFFFE\uFFFF]/g

const quote = (text: string): string =>
  JSON.stringify(text).replaceAll(
    UNSAFE_IN_YAML,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  )

const nestsYaml = (parent: unknown): boolean =>
  isPair(parent) && isScalar(parent.key) && NESTING_KEY.test(String(parent.key.value))

/** Returns null unless the text is one map or list. */
const editsOf = (text: string, replace: Replace): readonly Edit[] | null => {
  const document = parseDocument(text, { schema: 'failsafe', uniqueKeys: false, logLevel: 'silent' })
  if (document.errors.length > 0) return null
  if (!isCollection(document.contents)) return document.contents === null ? [] : null
  const edits: Edit[] = []
  visit(document, {
    Scalar: (_key, { value, range, type }, ancestors) => {
      if (typeof value !== 'string' || !hasSecretSyntax(value) || !range) return
      const replaced = (nestsYaml(ancestors.at(-1)) ? mapYamlStrings(value, replace) : null) ?? replace(value)
      // A block scalar's range includes its last line break.
      const end = type?.startsWith('BLOCK') === true ? '\n' : ''
      if (replaced !== value) edits.push({ range, text: `${quote(replaced)}${end}` })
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
 * Rewrites the strings that have secret syntax, as quoted strings. All other bytes stay, because k3s and Helm
 * read YAML 1.1, where `0644` or `yes` would change their meaning if they were written anew. Returns null if
 * a document with such syntax isn't valid.
 */
const mapYamlStrings = (text: string, replace: Replace): string | null => {
  if (ONLY_REFERENCE.test(text)) return replace(text)
  const documents = text.split(/^(?=---(?:\s|$))/m).map((document) => {
    const edits = hasSecretSyntax(document) ? editsOf(document, replace) : []
    return edits === null ? null : applyEdits(document, edits)
  })
  return documents.includes(null) ? null : documents.join('')
}

/**
 * Puts the secrets' values in place of the references. In YAML and JSON any value stays one string, and
 * comments are left alone. Throws step.secret if a value is missing or the YAML isn't valid.
 */
export const substituteSecrets = (text: string, values: SecretValues, format: 'text' | 'yaml'): string => {
  const replace: Replace = (part) => replaceReferences(part, values)
  const substituted = format === 'text' ? replace(text) : mapYamlStrings(text, replace)
  if (substituted === null)
    throw new DroverError('step.secret', "a file that refers to a secret isn't valid YAML")
  return substituted
}

/**
 * The sorted names of the secrets that `substituteSecrets` needs for YAML, or null if it would refuse the
 * text.
 */
export const findYamlSecretReferences = (text: string): string[] | null => {
  const names = new Set<string>()
  const mapped = mapYamlStrings(text, (part) => {
    for (const name of findSecretReferences(part)) names.add(name)
    return part
  })
  return mapped === null ? null : [...names].toSorted()
}
