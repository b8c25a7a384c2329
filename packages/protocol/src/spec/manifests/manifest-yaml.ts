import { FAILSAFE_SCHEMA, load, type LoadOptions, type State, Type, YAMLException } from 'js-yaml'
import { parseDocument } from 'yaml'
import { isIndentedTooDeeply, MAX_YAML_DEPTH } from '../parse/read-yaml.ts'
import { type YamlProblem, explainSyntaxError } from '../errors/syntax-error.ts'

/** The value of one YAML document, or its first error. */
type ParsedDocument = { readonly value: unknown } | { readonly error: Pick<YamlProblem, 'at' | 'reason'> }

/** Parses one document of a manifest per call. */
export type DocumentParser = (text: string) => ParsedDocument

/** How many values and characters the aliases of one manifest may expand to. */
const MAX_ALIASED = 2_000_000

const TAG = 'tag:yaml.org,2002:'

const scalar = (name: string, pattern: RegExp, construct: (text: string) => unknown): Type =>
  new Type(`${TAG}${name}`, {
    kind: 'scalar',
    resolve: (text: string | null) => pattern.test(text ?? ''),
    construct,
  })

/**
 * The core schema of YAML 1.2, with unknown tags ignored. js-yaml's own core schema also reads forms such as
 * 0b1 as numbers, which would change the manifest files of existing clusters.
 */
const SCHEMA = FAILSAFE_SCHEMA.extend({
  implicit: [
    scalar('null', /^(?:~|null|Null|NULL|)$/, () => null),
    scalar('bool', /^(?:true|True|TRUE|false|False|FALSE)$/, (text) => /^t/i.test(text)),
    scalar('int', /^(?:[-+]?\d+|0o[0-7]+|0x[\da-fA-F]+)$/, Number),
    scalar(
      'float',
      /^(?:[-+]?(?:(?:\.\d+|\d+(?:\.\d*)?)(?:[eE][-+]?\d+)?|\.(?:inf|Inf|INF))|\.(?:nan|NaN|NAN))$/,
      (text) => Number(text.replace(/\.inf/i, 'Infinity')),
    ),
  ],
  explicit: (['scalar', 'sequence', 'mapping'] as const).map((kind) => new Type('', { kind, multi: true })),
})

const TOO_DEEP = 'is nested too deeply'

/** js-yaml errors, by message prefix, that can be explained without looking at the line. */
const REASONS: readonly (readonly [string, string])[] = [
  ['duplicated mapping key', 'this key is used twice'],
  ['nesting exceeded', TOO_DEEP],
  ['tab characters', 'this line is indented with a tab: use spaces'],
  ['unknown escape', 'a backslash in double quotes needs another one before it: use single quotes'],
  ['expected hexadecimal', 'a backslash in double quotes needs another one before it: use single quotes'],
  ['unidentified alias', 'no anchor above has this name: a value that starts with * needs quotes'],
  ['expected a single document', 'separate documents with a line of three dashes'],
  ['the stream contains non-printable', 'there is a control character: remove it'],
  ['expected valid JSON character', 'there is a control character: remove it'],
  ['null byte', 'there is a control character: remove it'],
]

/** Artifacts of copy and paste. Unlike a spec, a manifest isn't corrected, because it is applied as written. */
const PASTE_ARTIFACTS: readonly (readonly [RegExp, string])[] = [
  [/^```/m, 'this line is the fence of a Markdown code block: delete it'],
  [
    /^ *(?:-|(?:- )?[\w./-]+:)?\u00A0/m,
    'this line has a no-break space, as text from web pages does: type a plain space',
  ],
]

const findPasteArtifact = (text: string): Pick<YamlProblem, 'at' | 'reason'> | undefined =>
  PASTE_ARTIFACTS.map(([pattern, reason]) => ({ at: text.search(pattern), reason })).find(({ at }) => at >= 0)

class LimitError extends Error {
  readonly at: number
  constructor(reason: string, at: number) {
    super(reason)
    this.at = at
  }
}

const errorOf = (text: string, error: unknown): ParsedDocument => {
  if (error instanceof LimitError) return { error: { at: error.at, reason: error.message } }
  const { reason, mark } = error as Pick<YAMLException, 'reason'> & Partial<YAMLException>
  const at = Math.min(mark?.position ?? 0, text.trimEnd().length)
  const known = REASONS.find(([start]) => reason.startsWith(start))?.[1]
  if (known !== undefined) return { error: { at, reason: known } }
  // The parser reports a missing colon only at the next line's colon, so move the error back one line.
  const isLate = reason.includes('multiline key') && at === mark?.position
  const from = isLate ? text.slice(0, text.lastIndexOf('\n', at)).trimEnd().length : at
  return { error: findPasteArtifact(text) ?? explainSyntaxError(text, { code: '', pos: [from, from] }) }
}

/** Returns a function that adds up the expanded size of aliases, and throws as soon as it exceeds the limit. */
const createAliasCounter = (): ((value: unknown, at: number) => void) => {
  let total = 0
  const count = (value: unknown, at: number, depth: number): void => {
    total += typeof value === 'string' ? 1 + value.length : 1
    if (total > MAX_ALIASED) throw new LimitError('its aliases stand for too much text: use fewer', at)
    if (depth > MAX_YAML_DEPTH) throw new LimitError(TOO_DEEP, at)
    if (typeof value !== 'object' || value === null) return
    if (!Array.isArray(value)) total += Object.keys(value).join('').length
    for (const inner of Object.values(value)) count(inner, at, depth + 1)
  }
  return (value, at) => count(value, at, 0)
}

/**
 * A parser that takes linear time and refuses duplicate keys, deep nesting and aliases that expand without
 * bound. It uses js-yaml, which is ten times as fast as the library that reads specs.
 */
export const createDocumentParser = (schema = SCHEMA): DocumentParser => {
  const count = createAliasCounter()
  const options: LoadOptions & { readonly maxDepth: number } = { schema, maxDepth: MAX_YAML_DEPTH }
  // An alias is the only node that has a value but no kind.
  const listener = (event: string, { kind, result, position }: State): void => {
    if (event === 'close' && (kind as string | null) === null && result !== null) count(result, position - 1)
  }
  return (text) => {
    if (isIndentedTooDeeply(text)) return { error: { at: 0, reason: TOO_DEEP } }
    try {
      if (!text.includes('&') || !text.includes('*')) return { value: load(text, options) ?? null }
      const value = load(text, { ...options, listener }) ?? null
      count(value, 0) // Detects an alias inside its own anchor.
      return { value }
    } catch (error) {
      return errorOf(text, error)
    }
  }
}

/**
 * Parses a document of an approved manifest that {@link createDocumentParser} refuses. Slow, and without
 * limits.
 */
export const parseYamlLeniently: DocumentParser = (text) => ({
  value: parseDocument(text, { uniqueKeys: false, logLevel: 'silent' }).toJS({ maxAliasCount: 100 }),
})
