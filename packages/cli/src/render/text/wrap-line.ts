import { wrapText } from './wrap-text.ts'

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
