import { createDocumentParser, type DocumentParser } from './manifest-yaml.ts'
import { isObject } from '../../base/json.ts'

type Fields = Readonly<Record<string, unknown>>

/** A Kubernetes object from a manifest, with the text of its YAML document. */
export type KubeObject = {
  readonly kind: string
  readonly name: string
  readonly namespace: string
  readonly fields: Fields
  readonly text: string
}

/** A manifest's objects, or an error with its line number. */
export type ParsedManifest =
  | { readonly objects: readonly KubeObject[]; readonly fault: null }
  | { readonly objects: null; readonly fault: string }

const textOf = (value: unknown): string => (typeof value === 'string' ? value : '')

/** Reads a nested field by its keys, e.g. `spec`, `replicas`. */
export const fieldAt = (fields: unknown, ...keys: readonly string[]): unknown =>
  keys.reduce<unknown>((value, key) => (isObject(value) ? value[key] : undefined), fields)

const objectIn = (fields: Fields, text: string): KubeObject => ({
  kind: textOf(fields['kind']),
  name: textOf(fieldAt(fields, 'metadata', 'name')),
  namespace: textOf(fieldAt(fields, 'metadata', 'namespace')) || 'default',
  fields,
  text,
})

const objectError = ({ kind, name, fields }: KubeObject): string | null => {
  if (kind === '' || textOf(fields['apiVersion']) === '')
    return "isn't a Kubernetes object: it needs apiVersion and kind"
  return name === '' ? `${kind} needs metadata.name` : null
}

type DocumentResult = readonly KubeObject[] | { readonly at: number; readonly reason: string }

/** Matches the first line that is neither empty nor a comment. */
const CONTENT = /^[ \t]*[^\s#]/m

/** Expands a List into its items, so that they can go into different files. */
const objectsIn = (value: Fields, text: string): readonly KubeObject[] => {
  const { kind, items } = value
  return kind === 'List' && Array.isArray(items)
    ? items.map((item: unknown) => objectIn(isObject(item) ? item : {}, JSON.stringify(item)))
    : [objectIn(value, text)]
}

const lineBreaksIn = (text: string): number => text.split(/\r\n?|\n/).length - 1

const readOne = (text: string, parse: DocumentParser): DocumentResult => {
  const parsed = parse(text)
  if ('error' in parsed) return parsed.error
  if (parsed.value === null) return []
  const objects = objectsIn(isObject(parsed.value) ? parsed.value : {}, text)
  const [reason] = objects.flatMap((object) => objectError(object) ?? [])
  return reason === undefined ? objects : { at: text.search(CONTENT), reason }
}

/** Parses a manifest's documents the way k3s does: any line that starts with three dashes ends a document. */
export const parseManifestObjects = (
  text: string,
  parse: DocumentParser = createDocumentParser(),
): ParsedManifest => {
  const pieces = text.split(/^---.*$/m)
  const objects: KubeObject[] = []
  for (const [index, piece] of pieces.entries()) {
    const found = CONTENT.test(piece) ? readOne(piece, parse) : []
    if ('reason' in found) {
      const line = 1 + lineBreaksIn(pieces.slice(0, index).join('') + piece.slice(0, found.at))
      return { objects: null, fault: `line ${String(line)}: ${found.reason}` }
    }
    for (const object of found) objects.push(object)
  }
  return objects.length === 0
    ? { objects: null, fault: 'there is no Kubernetes object in it' }
    : { objects, fault: null }
}
