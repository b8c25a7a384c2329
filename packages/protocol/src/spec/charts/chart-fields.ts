import { FAILSAFE_SCHEMA, Type } from 'js-yaml'
import { type Document, isMap, isScalar, isSeq, type Node, Scalar, visit, type YAMLMap } from 'yaml'
import { MAX_MANIFEST_CHARS } from '../../resources/addon-spec.ts'
import type { SpecIssue } from '../errors/spec-error.ts'
import { createDocumentParser } from '../manifests/manifest-yaml.ts'
import type { SpecFiles } from '../parse/inline-files.ts'
import { readAsHelm } from './helm-yaml.ts'

/** The names by which an add-on's fields refer to a file next to the spec. */
export const CHART_FILE_NAMES = {
  values: /^[^\n:]{1,300}\.(?:ya?ml|json)$/i,
  ca: /^[^\n]{1,300}\.(?:pem|crt|cer)$/i,
} as const

const NOT_HERE =
  "names a file whose content isn't here: plan or apply the spec with drover, which brings it along"
/**
 * The same limit as for a whole spec. A chart's complete values.yaml exceeds the limit, but such a file
 * repeats the chart's defaults.
 */
const MAX_VALUES = 4_000

const plainScalarType = (tag: string, read: (word: string) => unknown): Type =>
  new Type(`tag:yaml.org,2002:${tag}`, {
    kind: 'scalar',
    resolve: (word: string | null) => read(word ?? '') !== undefined,
    construct: (word: string | null) => read(word ?? ''),
  })

const HELM_SCHEMA = FAILSAFE_SCHEMA.extend({
  implicit: [
    plainScalarType('null', (word) => (/^(?:~|null|Null|NULL|)$/.test(word) ? null : undefined)),
    plainScalarType('bool', (word) =>
      /^(?:true|True|TRUE|false|False|FALSE)$/.test(word) ? /^t/i.test(word) : undefined,
    ),
    plainScalarType('float', readAsHelm),
    plainScalarType('merge', (word) => (word === '<<' ? word : undefined)),
  ],
})

const countValues = (value: unknown): number =>
  typeof value === 'object' && value !== null
    ? Object.values(value).reduce((sum: number, one) => sum + countValues(one), 1)
    : 1

/** Returns the values in a YAML text, or what is wrong with it. */
const parseValues = (text: string): object | string => {
  if (text.length > MAX_MANIFEST_CHARS) return 'is larger than 512 KiB: keep only the values that you change'
  const parsed = createDocumentParser(HELM_SCHEMA)(text)
  if ('error' in parsed)
    return `line ${String(text.slice(0, parsed.error.at).split('\n').length)}: ${parsed.error.reason}`
  const value = parsed.value ?? {}
  if (typeof value !== 'object' || Array.isArray(value))
    return 'must be keys with values, or the name of a .yaml file that has them'
  return countValues(value) > MAX_VALUES
    ? `has more than ${String(MAX_VALUES)} values: keep only those that you change`
    : value
}

const readWordsAsHelm = (values: Node): void =>
  visit(values, {
    Scalar: (key, node) => {
      if (key !== 'key' && node.type === Scalar.PLAIN)
        node.value = readAsHelm(node.source ?? '') ?? node.value
    },
  })

/** Returns the text of a field or of the file that it names, or null if that file is missing. */
const contentOf = (field: keyof typeof CHART_FILE_NAMES, text: string, files: SpecFiles): string | null => {
  if (!CHART_FILE_NAMES[field].test(text)) return text
  return Object.hasOwn(files, text) ? (files[text] ?? null) : null
}

const expandValues = (document: Document, addon: YAMLMap, files: SpecFiles): string | null => {
  const written: unknown = addon.get('values', true)
  if (isMap(written)) readWordsAsHelm(written)
  if (!isScalar(written) || typeof written.value !== 'string') return null
  const text = contentOf('values', written.value, files)
  const values = text === null ? NOT_HERE : parseValues(text)
  if (typeof values === 'string') return values
  const node = document.createNode(values, { aliasDuplicateObjects: false })
  // Errors in these values point at the place where the spec names them.
  visit(node, { Node: (_key, inner) => void (inner.range = written.range ?? null) })
  addon.set('values', node)
  return null
}

const expandCa = (addon: YAMLMap, files: SpecFiles): string | null => {
  const written: unknown = addon.get('ca')
  const text = typeof written === 'string' ? contentOf('ca', written, files) : undefined
  if (typeof text === 'string') addon.set('ca', text)
  return text === null ? NOT_HERE : null
}

/**
 * Rewrites a parsed spec so that each add-on's `values` are read as Helm would read a values file. Also
 * replaces file names in `values` and `ca` with the files' contents.
 */
export const expandChartFields = (document: Document, files: SpecFiles): readonly SpecIssue[] => {
  const addons: unknown = isMap(document.contents) ? document.get('addons') : undefined
  return (isSeq(addons) ? addons.items : [addons]).flatMap((addon, at) => {
    if (!isMap(addon)) return []
    const reasons = { values: expandValues(document, addon, files), ca: expandCa(addon, files) }
    return Object.entries(reasons).flatMap(([field, reason]) => {
      const written = String(addon.get(field))
      const path = isSeq(addons) ? ['addons', at, field] : ['addons', field]
      return reason === null ? [] : [{ path, reason, ...(written.includes('\n') ? {} : { value: written }) }]
    })
  })
}
