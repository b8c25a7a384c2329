const UNICODE_SPACES = /[\u00A0\u1680\u2000-\u200A\u2028\u2029\u202F\u205F\u3000]/g
/** Invisible characters that can be removed without affecting the display order of other characters. */
const INVISIBLE_CHARACTERS = /[\u0000\u00AD\u180E\u200B-\u200F\u2060-\u2064\uFEFF]/g

/** Matches a quoted value, in straight or typographic quotes. */
const QUOTED_VALUE =
  /(?<![^\s[{,(])(?:"(?:[^"\\\n“”„]|\\.)*"|'[^'\n‘’‚]*'|["“”„‟«»]([^"“”„‟«»\n]*)["“”„‟«»]|['‘’‚‛]([^'‘’‚‛\n]*)['‘’‚‛])(?=$|[\s,:\]})])/gm

const straightenQuotes = (piece: string, double?: string, single?: string): string => {
  if (double !== undefined) return `"${double.replaceAll('\\', '\\\\')}"`
  return single === undefined ? piece : `'${single}'`
}

/** Converts indentation tabs to spaces, unless the text mixes tabs and spaces, which is ambiguous. */
const expandIndentTabs = (text: string): string =>
  /^ +\t*[^\s#]/m.test(text) || /^\t+ /m.test(text)
    ? text
    : text.replaceAll(/^\t+/gm, (tabs) => '  '.repeat(tabs.length))

const normalizeWhitespace = (text: string): string =>
  text
    .replaceAll(/\r\n?/g, '\n')
    .replaceAll(UNICODE_SPACES, ' ')
    .replaceAll(INVISIBLE_CHARACTERS, '')
    .replaceAll(/(?<![ \t])[ \t]+$/gm, '')

/**
 * Undoes what editors, chats and web pages do to pasted YAML: unusual spaces and line endings, invisible
 * characters, curly quotes, typographic dashes and bullets, code fences, tab indentation and a trailing empty
 * document. Line numbers are preserved.
 *
 * Stored data depends on these rules, so they can't go or change: a template is stored as it was written and
 * parsed again for each box, and `drover up` plans the approved text again.
 */
export const normalizePastedYaml = (text: string): string =>
  expandIndentTabs(normalizeWhitespace(text))
    .replaceAll(QUOTED_VALUE, straightenQuotes)
    .replaceAll(/(?<=[\s[,])\*\.[\w.-]+/g, '"$&"')
    .replaceAll(/(?<=[^\s-])[‐‑‒–—−](?=[^\s-])/g, '-')
    .replaceAll(/^( *)[–—•·](?= )/gm, '$1-')
    .replaceAll(/^ *```.*$/gm, '')
    .replace(/\n---[ \t]*(?:#.*)?(?:\n[ \t]*(?:#.*)?)*$/, '\n')

const withoutComment = (line: string): string => line.replace(/(?:^|(?<![ \t])[ \t]+)(?:#.*)?$/s, '')

/** Returns the lines, outside comments, that {@link normalizePastedYaml} changes. The first is number 1. */
export const findPastedLines = (
  text: string,
): readonly { readonly line: number; readonly text: string }[] => {
  const plain = normalizePastedYaml(text).split('\n')
  return text
    .replace(/^\uFEFF/, '')
    .split(/\r\n?|\n/)
    .map((line, at) => ({ line: at + 1, text: withoutComment(line) }))
    .filter((one) => one.text !== withoutComment(plain[one.line - 1] ?? ''))
}
