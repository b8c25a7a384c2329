import stringWidth from 'string-width'
import { sanitizeLine } from '../../sanitize-text.ts'
import { NO_BREAK_MARKER, wrapText } from './wrap-line.ts'

type Rows = readonly (readonly string[])[]

const COLUMN_GAP = 2
/** The minimum share of the terminal width for the last column, which holds the message text. */
const LAST_COLUMN_SHARE = 0.5

/** Splits text into words, keeping a number with its unit and the five fields of a cron expression together. */
const UNBREAKABLE_WORDS = /\(?(?:[\d*][\d*/,-]* ){4}[\d*]\S*|\d+ (?:s|ms|min|h|d|[kMG]B)\b\S*|\S+/g

const wordsOf = (text: string): readonly string[] => text.match(UNBREAKABLE_WORDS) ?? []

/** Wraps text at spaces into lines of at most `width` columns. Longer words are split. */
export const wrapWords = (text: string, width: number): readonly string[] => {
  if (stringWidth(text) <= width) return [text]
  const glued = text.replaceAll(UNBREAKABLE_WORDS, (word) => word.replaceAll(' ', NO_BREAK_MARKER))
  return wrapText(glued, width)
}

/** Returns the maximum of `widthOf` over the cells of each column. */
const maxColumnWidths = (rows: Rows, widthOf: (cell: string) => number): number[] =>
  Array.from({ length: Math.max(0, ...rows.map((row) => row.length)) }, (_, at) =>
    Math.max(...rows.map((row) => widthOf(row[at] ?? ''))),
  )

const wordWidth = (text: string): number => Math.max(0, ...wordsOf(text).map((word) => stringWidth(word)))

/** Returns the width that the rows need without wrapping. */
export const widthOfRows = (rows: Rows): number => {
  const widths = maxColumnWidths(rows, stringWidth)
  return widths.reduce((sum, width) => sum + width, COLUMN_GAP * Math.max(0, widths.length - 1))
}

/**
 * Narrows the columns, widest first and never below their longest word, until the last column has its minimum
 * share.
 */
const fitColumnWidths = (rows: Rows, total: number): readonly number[] => {
  const widths = maxColumnWidths(rows, stringWidth)
  if (total === 0) return widths
  const minWidths = maxColumnWidths(rows, wordWidth)
  const last = widths.pop() ?? 0
  const room = total - 1 - COLUMN_GAP * widths.length
  const maxUsed = room - Math.min(last, Math.floor(total * LAST_COLUMN_SHARE))
  for (let used = widths.reduce((sum, width) => sum + width, 0); used > maxUsed; used -= 1) {
    const wide = Math.max(0, ...widths.filter((width, at) => width > (minWidths[at] ?? 0)))
    if (wide === 0) break
    widths[widths.findIndex((width, at) => width === wide && width > (minWidths[at] ?? 0))] = wide - 1
  }
  const left = room - widths.reduce((sum, width) => sum + width, 0)
  return [...widths, Math.max(left, Math.min(last, Math.floor(total * LAST_COLUMN_SHARE)))]
}

/**
 * Aligns rows in columns, wrapping long cells to fit the terminal width `total`. With 0 (no terminal), each
 * row stays on one line so that it can be searched.
 */
export const alignColumns = (rows: Rows, total: number): readonly string[] => {
  const clean = rows.map((row) => row.map(sanitizeLine))
  const widths = fitColumnWidths(clean, total)
  return clean.flatMap((row) => {
    const cells = row.map((cell, at) => (total === 0 ? [cell] : wrapWords(cell, widths[at] ?? 1)))
    const height = Math.max(...cells.map((lines) => lines.length))
    return Array.from({ length: height }, (_, line) =>
      cells
        .map((lines, at) => {
          const text = lines[line] ?? ''
          return text + ' '.repeat(Math.max(0, (widths[at] ?? 0) - stringWidth(text)))
        })
        .join(' '.repeat(COLUMN_GAP))
        .trimEnd(),
    )
  })
}

/** Renders a kubectl-style table: columns padded to their widest cell and separated by two spaces. */
export const renderTable = (head: readonly string[], rows: readonly (readonly string[])[]): string =>
  `${alignColumns([head, ...rows], 0).join('\n')}\n`
