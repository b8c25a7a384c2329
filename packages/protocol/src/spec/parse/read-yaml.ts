import type { FieldError } from '../../resources/problem.ts'
import {
  isAlias,
  isCollection,
  isMap,
  isScalar,
  Lexer,
  LineCounter,
  parseDocument,
  visit,
  type YAMLMap,
} from 'yaml'
import { MAX_SPEC_ERRORS, positionOf, type YamlSource } from '../errors/spec-error.ts'
import { type YamlProblem, explainSyntaxError } from '../errors/syntax-error.ts'

/** The maximum length of a spec. Real specs are only a few lines long. */
const MAX_SPEC_CHARS = 262_144
/** The maximum number of lines and values. A thousand servers and a thousand agents use half of it. */
const MAX_VALUES = 4_000

/**
 * A parsed YAML document and its errors. `isAmbiguous` means that it has a number with a leading zero, whose
 * meaning depends on the field.
 */
export type YamlReadResult = {
  readonly source: YamlSource
  readonly faults: readonly FieldError[]
  readonly isAmbiguous: boolean
}

/**
 * Returns an error message if a YAML node has an anchor or a tag, or is an alias without an anchor. Other
 * aliases are reported at their anchor.
 */
const forbiddenFeatureOf = (node: unknown, anchors: ReadonlySet<string>): string | null => {
  if (isAlias(node))
    return anchors.has(node.source)
      ? null
      : `a value that starts with * needs quotes: type ${JSON.stringify(`*${node.source}`)}`
  if (!isScalar(node) && !isCollection(node)) return null
  if (node.anchor !== undefined)
    return `anchors and aliases aren't allowed: write out the value wherever *${node.anchor} stands`
  return node.tag === undefined ? null : "tags aren't allowed"
}

const duplicateKeys = ({ items }: YAMLMap): readonly YamlProblem[] => {
  const seen = new Map<unknown, number>()
  return items.flatMap(({ key }) => {
    if (!isScalar(key)) return []
    const name = String(key.value)
    const at = key.range?.[0] ?? 0
    const isDuplicate = seen.has(name)
    seen.set(name, at)
    return isDuplicate ? [{ at, reason: 'this key is used twice', value: null }] : []
  })
}

/** Finds anything that two YAML parsers could read differently. */
const findAmbiguities = ({ doc }: YamlSource): readonly YamlProblem[] => {
  const found: YamlProblem[] = []
  const anchors = new Set<string>()
  visit(doc, {
    Value: (_key, { anchor }) => {
      if (anchor !== undefined) anchors.add(anchor)
    },
  })
  visit(doc, {
    Pair: (_key, { key }) => {
      if (!isScalar(key)) found.push({ at: 0, reason: 'a key must be a plain word', value: null })
      else if (key.value === '<<')
        found.push({
          at: key.range?.[0] ?? 0,
          reason: "merge keys aren't allowed: write out the fields",
          value: null,
        })
    },
    Node: (_key, node, path) => {
      if (path.length > MAX_YAML_DEPTH && path.filter((one) => isCollection(one)).length > MAX_YAML_DEPTH) {
        found.push({ at: node.range?.[0] ?? 0, reason: 'this is nested too deeply', value: null })
        return visit.BREAK
      }
      if (isMap(node)) found.push(...duplicateKeys(node))
      const reason = forbiddenFeatureOf(node, anchors)
      if (reason !== null) found.push({ at: node.range?.[0] ?? 0, reason, value: null })
      return undefined
    },
  })
  return found
}

const hasLeadingZero = ({ doc }: YamlSource): boolean => {
  let found = false
  visit(doc, {
    Scalar: (_key, { value, source = '' }) => {
      found ||= typeof value === 'number' && /^[-+]?0\d+$/.test(source)
    },
  })
  return found
}

/** Estimates the parsing cost of a text. A value costs more than a comment. */
const sizeOf = (text: string): number =>
  (text.match(/[,[{]|- |\n(?=[ \t]*[^\s#])/g)?.length ?? 0) + (text.match(/\n/g)?.length ?? 0) / 4

const MAX_INDENT_LEVELS = 40
/** The maximum nesting of lists and mappings, whether indented or in brackets. */
export const MAX_YAML_DEPTH = 100

/** True if the text has too many indentation levels. Parsing time grows quadratically with them. */
export const isIndentedTooDeeply = (text: string): boolean => {
  const open: number[] = []
  for (const [indent] of text.matchAll(/^ *(?=[^\s#])/gm)) {
    while ((open.at(-1) ?? -1) >= indent.length) open.pop()
    if (open.push(indent.length) > MAX_INDENT_LEVELS) return true
  }
  return false
}

/** Each value in a valid spec takes at most five YAML tokens. */
const MAX_TOKENS = 5 * MAX_VALUES

/**
 * True if the text has too many YAML tokens. This catches what {@link sizeOf} misses, such as stray brackets,
 * each of which makes the parser create an error.
 */
const hasTooManyTokens = (text: string): boolean => {
  if (text.length <= MAX_TOKENS) return false
  let count = 0
  for (const token of new Lexer().lex(text))
    if (/^[^\s#\u001F]/.test(token) && (count += 1) > MAX_TOKENS) return true
  return false
}

/** Returns why a text is too costly to parse as a spec, or null. */
export const sizeLimitError = (text: string): string | null => {
  if (text.length > MAX_SPEC_CHARS) return `the spec is longer than ${MAX_SPEC_CHARS} characters`
  if (sizeOf(text) > MAX_VALUES || hasTooManyTokens(text))
    return `the spec has more than ${MAX_VALUES} lines and values`
  return isIndentedTooDeeply(text) ? 'the spec is nested too deeply' : null
}

const OPTIONS = {
  version: '1.2',
  schema: 'core',
  merge: false,
  uniqueKeys: false, // The library's duplicate key check (`uniqueKeys`) is off, because it takes quadratic time.
  prettyErrors: false,
} as const

/**
 * Parses one YAML 1.2 document with the core schema, rejecting aliases, anchors, tags, merge keys, duplicate
 * keys and warnings. Only the first syntax error is reported, because the others follow from it.
 */
export const readYaml = (text: string): YamlReadResult => {
  const lines = new LineCounter()
  const reason = sizeLimitError(text)
  const doc = parseDocument(reason === null ? text : '', { ...OPTIONS, lineCounter: lines })
  const source = { doc, lines }
  if (reason !== null) {
    const fault = { path: '', line: null, column: null, value: null, reason, nearest: null }
    return { source, faults: [fault], isAmbiguous: false }
  }
  const [first] = [...doc.errors, ...doc.warnings].toSorted((a, b) => a.pos[0] - b.pos[0])
  const problems = first === undefined ? findAmbiguities(source) : [explainSyntaxError(text, first)]
  const faults = problems
    .slice(0, MAX_SPEC_ERRORS)
    .map(({ at, ...details }) => ({ path: '', ...positionOf(lines, at), ...details, nearest: null }))
  return { source, faults, isAmbiguous: faults.length === 0 && hasLeadingZero(source) }
}
