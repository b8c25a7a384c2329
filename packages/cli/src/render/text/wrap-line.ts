import stringWidth from 'string-width'
import wrapAnsi from 'wrap-ansi'
import { joinLines, sanitizeLine } from '../../sanitize-text.ts'

/** Matches a command in backquotes, or a `drover` command up to the punctuation or the prose that follows it. */
const COMMAND =
  /`[^`]+`|(?<![\w-])drover(?: (?!(?:again|and|at|for|if|in|lists|on|or|shows|then|to|when|with) )[\w./:=+@-]*[\w/-])+/g

/** A placeholder for a space at which the line must not break. */
export const NO_BREAK_MARKER = '\ue000'

/**
 * Wraps text at spaces into rows of at most `width` columns. Longer words are split. A command stays in one
 * row even if it is too long, so that it can be copied.
 */
export const wrapText = (text: string, width: number): readonly string[] => {
  const glued = text.replaceAll(COMMAND, (command) => command.replaceAll(' ', NO_BREAK_MARKER))
  const hasLongCommand =
    glued !== text &&
    glued.split(' ').some((word) => word.includes(NO_BREAK_MARKER) && stringWidth(word) > width)
  return wrapAnsi(glued, width, { hard: !hasLongCommand }).replaceAll(NO_BREAK_MARKER, ' ').split('\n')
}

const HANGING_INDENT = 4

/**
 * Wraps a line at spaces into rows of at most `width` columns, with a hanging indent. Longer words are split,
 * but never a command.
 */
export const wrapLine = (line: string, width: number): readonly string[] => {
  if (line.length <= width) return [line]
  // Normalise the Unicode first, as wrap-ansi does, so that the first row's length can be used to slice off
  // the rest.
  const text = line.trimStart().normalize()
  const rowsOf = (part: string, spaces: number): readonly string[] => {
    const indent = ' '.repeat(Math.min(spaces, Math.floor(width / 2)))
    return wrapText(part, width - indent.length).map((row) => `${indent}${row}`)
  }
  const depth = line.length - line.trimStart().length
  const [first = ''] = rowsOf(text, depth)
  const rest = text.slice(first.trimStart().length).trim()
  return rest === '' ? [first] : [first, ...rowsOf(rest, depth + HANGING_INDENT)]
}

/**
 * Wraps lines to the terminal width. With 0 (no terminal), leaves them unwrapped so that they can be
 * searched.
 */
export const wrapLines = (lines: readonly string[], columns: number): readonly string[] =>
  columns === 0 ? lines : lines.flatMap((line) => wrapLine(line, columns - 1))

/** Sanitises lines that may contain text from hosts, and wraps them to the terminal. */
export const renderLines = (lines: readonly string[], columns: number): string =>
  joinLines(wrapLines(lines.map(sanitizeLine), columns))
