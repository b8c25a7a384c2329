// Plans end up in CI logs and bug reports, so their diffs hide whatever may be a secret. This works on lines,
// because parsing a large manifest takes seconds, and it hides a line that it doesn't understand.
import { type Line, MAX_LINE_LENGTH } from './diff-lines.ts'

export const HIDDEN = '(hidden)'

/** Matches the end of a name, so that `token-file` and `secretName` aren't secrets. */
const SECRET_NAME =
  /(?:pass(?:word|wd|phrase)?|pwd|secret|token|credential|(?:api|access|secret|private|[a-z][-_.])key|auth(?:orization)?|dsn)s?$/i
const ASSIGNMENT = /(?<![\w.-])([\w.-]+)["']? ?[:=] *(?!(?:true|false)["']?$)(?=\S)/g
const URL_CREDENTIALS = /(?<=:\/\/)[^\s/]*@/g
const NAME_FIELD = /\bname["']?: *["']?([\w.-]+)/
const VALUE_FIELD = /(?<=\bvalue["']?: *)\S.*/
const KEY_AND_VALUE = /^ *(?:- )?([\w./-]+):(?: +(.*))?$/
const HARMLESS_VALUE = /^(?:true|false|null|\{\}|\[\]|\d{1,3})?$/

/** Fields that identify an object or a chart. A nested field is matched together with its top-level key. */
const PUBLIC_FIELD =
  /^(?:apiVersion|kind|metadata {2}(?:name|namespace)|spec {2}(?:chart|repo|version|targetNamespace|failurePolicy)): /

/** The depth of a YAML line. A list item is below its key even if it isn't indented further. */
const depthOf = (text: string): number => {
  const indent = text.search(/\S/)
  if (indent === -1) return Infinity
  return text.startsWith('- ', indent) ? indent + 1 : indent
}

/** Hides all of a line except its indentation and list marker. */
export const hideLine = (text: string): string => `${/^ *(?:- )?/.exec(text)?.[0] ?? ''}${HIDDEN}`

const namesSecret = (text = ''): boolean => SECRET_NAME.test(NAME_FIELD.exec(text)?.[1] ?? '')

/** Hides what follows a secret's name, and the value of an environment variable with such a name. */
const hideNamedSecret = (text: string, neighbours: readonly (string | undefined)[]): string => {
  if (text.includes('value') && VALUE_FIELD.test(text) && [text, ...neighbours].some(namesSecret))
    return text.replace(VALUE_FIELD, HIDDEN)
  for (const { 0: assignment, 1: name = '', index } of text.matchAll(ASSIGNMENT))
    if (SECRET_NAME.test(name)) return `${text.slice(0, index + assignment.length)}${HIDDEN}`
  return text
}

/** A line as displayed, and what to hide in the lines that are deeper than `column`. */
type Verdict = { readonly shown: string; readonly column: number; readonly below?: 'values' | 'all' }

const keyColumnOf = (text: string): number => /^ *(?:- )?/.exec(text)?.[0].length ?? 0

const hideValue = (text: string): Verdict => {
  const [line, key, value = ''] = KEY_AND_VALUE.exec(text) ?? []
  const column = keyColumnOf(text)
  if (line === undefined) {
    // A string or a flow collection may continue at the same indentation.
    const isComment = text.trimStart().startsWith('#')
    return { shown: hideLine(text), column: column - 1, ...(isComment ? {} : { below: 'all' }) }
  }
  if (HARMLESS_VALUE.test(value) || (key === 'valuesContent' && value.startsWith('|')))
    return { shown: text, column }
  return { shown: `${text.slice(0, -value.length)}${HIDDEN}`, column, below: 'all' }
}

const hideSecret = (text: string, neighbours: readonly (string | undefined)[], options: Options): Verdict => {
  const shown = hideNamedSecret(text, neighbours)
  const column = keyColumnOf(text)
  if (shown !== text) return { shown, column, below: 'all' }
  const key = /([\w.-]+)["']?:$/.exec(text.slice(-64).trimEnd())?.[1] ?? ''
  const isSecret = SECRET_NAME.test(key) || key === options.hidesValuesBelow
  return { shown, column, ...(isSecret ? { below: 'values' } : {}) }
}

/** Values to hide besides those with a secret's name: all of them, or those below a key. */
type Options = { readonly hidesAllValues?: boolean; readonly hidesValuesBelow?: string }

/** Prepares the lines of one YAML document for a diff. */
export const withoutSecrets = (texts: readonly string[], options: Options = {}): readonly Line[] => {
  const below = { values: Infinity, all: Infinity }
  let section = ''
  const show = (text: string, depth: number, at: number): string => {
    if (depth > below.all) return hideLine(text)
    below.all = Infinity
    if (depth <= below.values) below.values = Infinity
    if (depth === 0) section = text.slice(0, -1)
    const isPublic = PUBLIC_FIELD.test(depth === 0 ? text : `${section}${text}`)
    const verdict =
      depth > below.values || (options.hidesAllValues === true && !isPublic)
        ? hideValue(text)
        : hideSecret(text, [texts[at - 1], texts[at + 1]], options)
    if (verdict.below !== undefined) below[verdict.below] = verdict.column
    return verdict.shown
  }
  // Few lines are displayed, so lines are searched for secrets on demand. Only the start of a long line is
  // searched.
  const shown: string[] = []
  const showUpTo = (last: number): string => {
    for (let at = shown.length; at <= last; at += 1) {
      const start = (texts[at] ?? '').replace(URL_CREDENTIALS, `${HIDDEN}@`).slice(0, 2 * MAX_LINE_LENGTH)
      const depth = depthOf(start)
      shown.push(depth === Infinity ? '' : show(start, depth, at))
    }
    return shown[last] ?? ''
  }
  return texts.map((text, at) => ({ text, depth: depthOf(text), show: () => showUpTo(at) }))
}
