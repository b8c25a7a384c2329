import type { FieldError } from '@drover/protocol'
import { parseSpec } from '@drover/protocol/spec'
import { type Document, isCollection, isMap, isNode, isScalar, isSeq, LineCounter, parseDocument } from 'yaml'

type Path = readonly (string | number)[]

/** The smallest parts of a spec that can be left out, as patterns of their paths. `#` is an index. */
const REMOVABLE_PATHS: readonly (readonly string[])[] = [
  ...['options', 'serverOptions', 'agentOptions', 'nodes * options'].flatMap((at) => [
    `${at} * #`,
    `${at} *`,
  ]),
  ...['servers', 'agents', 'nodes *'].flatMap((at) => [`${at} labels *`, `${at} taints #`]),
  ...['address', 'interface', 'joinUrl'].map((field) => `nodes * ${field}`),
  ...['node', 'flannel', 'joinUrl'].map((field) => `network ${field}`),
  'tlsSans #',
  'files #',
  'registries',
  'apiEndpoint',
  'snapshots',
].map((pattern) => pattern.split(' '))

const fits = (pattern: readonly string[], path: Path): boolean =>
  pattern.every((part, at) => {
    const key = path[at]
    return part === '#' ? typeof key === 'number' : key === part || (part === '*' && key !== undefined)
  })

const startOf = (node: unknown): number => (isNode(node) ? (node.range?.[0] ?? Infinity) : Infinity)

/** The path of the innermost entry that begins at or before an offset. */
const pathAt = (node: unknown, offset: number): Path => {
  if (isSeq(node)) {
    const at = node.items.findLastIndex((item) => startOf(item) <= offset)
    return at < 0 ? [] : [at, ...pathAt(node.items[at], offset)]
  }
  const pair = isMap(node) ? node.items.findLast(({ key }) => startOf(key) <= offset) : undefined
  return isScalar(pair?.key) ? [String(pair.key.value), ...pathAt(pair.value, offset)] : []
}

/** Removes an entry, and the lists and sections that become empty. */
const removeAt = (doc: Document, path: Path): void => {
  if (!doc.hasIn(path)) return
  doc.deleteIn(path)
  const parent = doc.getIn(path.slice(0, -1), true)
  if (path.length > 1 && isCollection(parent) && parent.items.length === 0) removeAt(doc, path.slice(0, -1))
}

/** The entries that the errors point at, from the last to the first, so that removing one moves no other. */
const refusedPathsIn = (text: string, faults: readonly FieldError[]): readonly Path[] => {
  const lineCounter = new LineCounter()
  const { contents } = parseDocument(text, { lineCounter })
  const paths = faults
    .map(({ line, column }) => (lineCounter.lineStarts[(line ?? 0) - 1] ?? -Infinity) + (column ?? 1) - 1)
    .toSorted((a, b) => b - a)
    .flatMap((offset) => {
      const path = pathAt(contents, offset)
      const pattern = REMOVABLE_PATHS.find((one) => fits(one, path))
      return pattern === undefined ? [] : [path.slice(0, pattern.length)]
    })
  return [...new Map(paths.map((path) => [JSON.stringify(path), path])).values()]
}

export const renderSpecDocument = (doc: Document): string =>
  doc.toString({ lineWidth: 0, flowCollectionPadding: false })

/**
 * Removes each setting that Drover would refuse from a spec, down to single entries of lists. Returns the
 * errors that no removal fixes, such as an unsupported k3s version.
 */
export const removeRefusedSettings = (doc: Document): readonly FieldError[] => {
  // Errors of one stage of validation hide those of the next, and their number is limited.
  for (;;) {
    const text = renderSpecDocument(doc)
    const { faults } = parseSpec(text)
    const paths = refusedPathsIn(text, faults).filter((path) => doc.hasIn(path))
    if (paths.length === 0) return faults
    for (const path of paths) removeAt(doc, path)
  }
}
