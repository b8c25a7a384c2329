import { isDeepStrictEqual } from 'node:util'
import stringWidth from 'string-width'
import wrapAnsi from 'wrap-ansi'
import type { Io } from '../io.ts'

const DEFAULT_SIZE = { columns: 80, rows: 24 } as const

/** A block of terminal output that is redrawn in place. */
export type LiveScreen = { readonly draw: (rows: readonly string[]) => void }

type Size = { readonly columns: number; readonly rows: number }

const sizeOf = ({ columns, rows }: Pick<Io, 'columns' | 'rows'>): Size => ({
  columns: columns > 0 ? columns : DEFAULT_SIZE.columns,
  rows: rows > 0 ? rows : DEFAULT_SIZE.rows,
})

const truncate = (row: string, width: number): string => {
  if (stringWidth(row) <= width) return row
  if (width < 2) return '…'.repeat(width)
  const [start = ''] = wrapAnsi(row, width - 1, { hard: true, wordWrap: false, trim: false }).split('\n')
  return `${start}…`
}

/** Truncates the rows to the terminal size, leaving one row and one column free. */
const fitToTerminal = (rows: readonly string[], size: Size): readonly string[] => {
  const maxRows = Math.max(1, size.rows - 1)
  const kept =
    rows.length <= maxRows
      ? rows
      : [
          ...rows.slice(0, maxRows - 1),
          `… ${String(rows.length - maxRows + 1)} more lines: enlarge the window, or run drover status`,
        ]
  return kept.map((row) => truncate(row, size.columns - 1))
}

/**
 * Builds the escape sequence that moves the cursor up to the first row and rewrites the changed rows,
 * skipping the others.
 */
const redrawSequence = (before: readonly string[], after: readonly string[]): string => {
  const lines = after.map((row, at) => (row === before[at] ? '\n' : `\r${row}\u001b[K\n`))
  return `${before.length === 0 ? '' : `\r\u001b[${String(before.length)}A`}${lines.join('')}${after.length < before.length ? '\u001b[J' : ''}`
}

/**
 * Creates a screen that rewrites only changed rows, in a single write. The cursor stays visible below the
 * output, so nothing needs restoring if the command is interrupted. A resize rewraps the lines unpredictably,
 * so the screen is then cleared.
 */
export const createLiveScreen = (io: Pick<Io, 'out' | 'columns' | 'rows'>): LiveScreen => {
  let shown: readonly string[] = []
  let last: Size | null = null
  return {
    draw: (rows) => {
      const size = sizeOf(io)
      const wanted = fitToTerminal(rows, size)
      const isResized = last !== null && (last.columns !== size.columns || last.rows !== size.rows)
      last = size
      if (!isResized && isDeepStrictEqual(shown, wanted)) return
      io.out(isResized ? `\u001b[H\u001b[2J${redrawSequence([], wanted)}` : redrawSequence(shown, wanted))
      shown = wanted
    },
  }
}
