import { findLookalike } from './find-lookalike.ts'

/** A problem at an offset in YAML text, with the offending text. */
export type YamlProblem = { readonly at: number; readonly reason: string; readonly value: string | null }

/** An error from the YAML library, with its code and position. */
type LibraryError = { readonly code: string; readonly pos: readonly [number, number] }

/** Errors that can be explained without looking at the line. */
const REASONS: Readonly<Record<string, string>> = {
  MULTIPLE_DOCS: 'a second document starts here: a spec is a single document',
  TAB_AS_INDENT: 'this line is indented with a tab: use spaces',
  TAG_RESOLVE_FAILED: "tags aren't allowed",
  BAD_DQ_ESCAPE: 'a backslash in double quotes needs another one before it: use single quotes',
  RESOURCE_EXHAUSTION: 'this is nested too deeply',
  KEY_OVER_1024_CHARS: 'this key is too long',
}

const KEY = String.raw`(?:- +)?[A-Za-z][\w.-]*`
/** Common mistakes that can be recognized from one line, each with the corrected line. */
const LINE_MISTAKES: readonly (readonly [RegExp, (found: readonly string[]) => string])[] = [
  [
    /(?:(?<!\$)[{[,])[^{}[\],"']*(\$\{(?:host|label):[^{}]+\})/,
    ([, placeholder]) => `inside brackets, a value with ${placeholder} needs quotes around it`,
  ],
  [
    /(?:(?<!\$)[{[,])[^{}[\],"']*(\$\{secret:[\w.-]+\})/,
    ([, reference]) => `inside brackets, a reference to a secret needs quotes: type "${reference}"`,
  ],
  [
    new RegExp(`^(${KEY}):([^\\s:/].*)$`),
    ([, key, value]) => `a space is missing after the colon: type ${key}: ${value}`,
  ],
  [
    new RegExp(`^(${KEY}) +[:=] *(\\S.*)$`),
    ([, key, value]) => `the colon belongs right after the key: type ${key}: ${value}`,
  ],
  [new RegExp(`^(${KEY})=(\\S.*)$`), ([, key, value]) => `a key ends with a colon: type ${key}: ${value}`],
  [
    new RegExp(`^(${KEY}): +(${KEY}): +(.*)$`),
    ([, key, inner, value]) => `there are two keys on this line: type ${key}: { ${inner}: ${value} }`,
  ],
  [
    new RegExp(`^(${KEY}) +([^\\s:{}[\\]]+)$`),
    ([, key, value]) => `a colon is missing after the key: type ${key}: ${value}`,
  ],
  [/^(-)([^\s-].*)$/, ([, , value]) => `a space is missing after the dash: type - ${value}`],
  [
    new RegExp(`^(${KEY}): +([@\`%&!|>].*)$`),
    ([, key, value]) => `this value needs quotes: type ${key}: "${value}"`,
  ],
]

/** Longer lines aren't checked for common mistakes or quoted in messages. */
const MAX_LINE_LENGTH = 500

/** Explains a mistake that is visible in a single spec line, or returns null if there is none. */
export const explainLineMistake = (line: string): string | null => {
  if (line.length > MAX_LINE_LENGTH) return null
  const text = line.replace(/(?:^|\s)#.*$/, '').trim()
  const lookalike = findLookalike(text.replaceAll(/[^\uFF01-\uFF5E ]/g, ''))
  if (lookalike !== null) return `this line ${lookalike.reason}`
  for (const [pattern, reason] of LINE_MISTAKES) {
    const found = pattern.exec(text)
    if (found !== null) return reason([...found])
  }
  return null
}

const CLOSING_BRACKETS: Readonly<Record<string, string>> = { '{': '}', '[': ']' }

/** Finds a bracket or quote that is never closed, or a bracket that was never opened. */
const findUnbalanced = (text: string): YamlProblem | null => {
  const open: { readonly at: number; readonly closing: string }[] = []
  for (const found of text.matchAll(
    /(?<![^\s[{,:])(?:"(?:[^"\\\n]|\\.)*"|'(?:[^'\n]|'')*'|#.*|["'])|[[\]{}]/g,
  )) {
    const [piece] = found
    if (piece === '"' || piece === "'")
      return {
        at: found.index,
        reason: `a quote opens here and isn't closed: type another ${piece}`,
        value: null,
      }
    const closing = CLOSING_BRACKETS[piece]
    if (closing !== undefined) open.push({ at: found.index, closing })
    else if (/^[\]}]$/.test(piece) && open.pop()?.closing !== piece)
      return { at: found.index, reason: `this ${piece} has no bracket that it closes`, value: null }
  }
  const [left] = open.slice(-1)
  return left === undefined
    ? null
    : { at: left.at, reason: `a bracket opens here and isn't closed: type ${left.closing}`, value: null }
}

const BAD_INDENTATION =
  "this line doesn't fit the ones above it: keys that belong together start in the same column, and what belongs to a key starts two spaces further right"

/** Returns the line at an offset, or the closest non-empty line before it. */
const lineAt = (text: string, offset: number): { readonly at: number; readonly line: string } => {
  const before = text.slice(0, offset).trimEnd()
  const isOwn = text.slice(text.lastIndexOf('\n', offset - 1) + 1).trimStart() !== ''
  const start = text.lastIndexOf('\n', (isOwn ? offset : before.length) - 1) + 1
  const line = text.slice(start).split('\n', 1)[0] ?? ''
  return { at: start + line.length - line.trimStart().length, line }
}

/** Explains a YAML syntax error, including what to type instead. */
export const explainSyntaxError = (text: string, { code, pos: [offset] }: LibraryError): YamlProblem => {
  const reason = REASONS[code]
  if (reason !== undefined) return { at: offset, reason, value: null }
  const { at, line } = lineAt(text, offset)
  const value = line.trim().slice(0, 100)
  const fault = explainLineMistake(line)
  if (fault !== null) return { at, reason: fault, value }
  return findUnbalanced(text) ?? { at, reason: BAD_INDENTATION, value }
}
