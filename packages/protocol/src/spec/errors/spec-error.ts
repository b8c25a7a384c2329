import { type Document, isCollection, isMap, isPair, type LineCounter } from 'yaml'
import type { FieldError } from '../../resources/problem.ts'
import { closestMatch } from '../../text/closest-match.ts'
import { findLookalike } from './find-lookalike.ts'

/** A parsed YAML document, with a line counter to locate its nodes. */
export type YamlSource = { readonly doc: Document; readonly lines: LineCounter }

/** The path to a spec field, in zod's format. */
export type SpecPath = readonly PropertyKey[]

/** The maximum number of errors reported for one spec. */
export const MAX_SPEC_ERRORS = 20

const keyText = (key: unknown): string =>
  typeof key === 'object' && key !== null && 'value' in key ? String(key.value) : String(key)

const nodeAt = (doc: Document, path: SpecPath): unknown =>
  path.length === 0 ? doc.contents : doc.getIn(path, true)

const rangeOf = (node: unknown): number | null =>
  typeof node === 'object' && node !== null && 'range' in node && Array.isArray(node.range)
    ? Number(node.range[0])
    : null

/** Returns the text offset of the key or list item at a path, or of its nearest existing parent. */
const offsetOf = ({ doc }: YamlSource, path: SpecPath): number => {
  for (let depth = path.length; depth > 0; depth -= 1) {
    const parent = nodeAt(doc, path.slice(0, depth - 1))
    const key = path[depth - 1]
    const pair = isMap(parent)
      ? parent.items.find((item) => isPair(item) && keyText(item.key) === String(key))
      : undefined
    const offset = rangeOf(pair?.key ?? (isCollection(parent) ? parent.get(key, true) : undefined))
    if (offset !== null) return offset
  }
  return 0
}

/** Converts a text offset to a one-based line and column. */
export const positionOf = (
  lines: LineCounter,
  offset: number,
): { readonly line: number; readonly column: number } => {
  const { line, col } = lines.linePos(offset)
  return { line: Math.max(1, line), column: Math.max(1, col) }
}

/** Returns the one-based line of the field at a path. */
export const lineOfPath = (source: YamlSource, path: SpecPath): number =>
  positionOf(source.lines, offsetOf(source, path)).line

const MAX_VALUE_LENGTH = 100

/** Formats a value for an error message, truncated. Returns null if there is no value. */
export const formatValue = (value: unknown): string | null => {
  if (value === undefined || value === null) return null
  const text = typeof value === 'string' ? value : JSON.stringify(value)
  return text.length > MAX_VALUE_LENGTH ? `${text.slice(0, MAX_VALUE_LENGTH)}…` : text
}

/** A problem with one spec field, before its position in the text is known. */
export type SpecIssue = {
  readonly path: SpecPath
  readonly value?: unknown
  readonly reason: string
  /** The valid names for the last segment of the path, used for suggestions. */
  readonly known?: readonly string[]
}

/**
 * Adds the line and column to an issue. If the value has non-Latin letters that look like ASCII, the error
 * says that instead of its own reason.
 */
export const locateIssue = (source: YamlSource, { path, value, reason, known }: SpecIssue): FieldError => {
  const name = String(path.at(-1))
  const lookalike = findLookalike(known === undefined ? (formatValue(value) ?? '') : name)
  return {
    path: path.map(String).join('.'),
    ...positionOf(source.lines, offsetOf(source, path)),
    value: formatValue(value),
    reason: lookalike?.reason ?? reason,
    nearest: lookalike === null ? closestMatch(name, known ?? []) : null,
  }
}

/** Locates a spec's issues, keeping only the first for each field, because later ones follow from it. */
export const locateIssues = (source: YamlSource, issues: readonly SpecIssue[]): readonly FieldError[] => {
  const first = new Map(issues.toReversed().map((one) => [one.path.map(String).join('.'), one]))
  return issues
    .filter((one) => first.get(one.path.map(String).join('.')) === one)
    .slice(0, MAX_SPEC_ERRORS)
    .map((one) => locateIssue(source, one))
}
