import stringWidth from 'string-width'
import { sanitizeLine } from '../../sanitize-text.ts'

/** Renders a kubectl-style table: columns padded to their widest cell and separated by two spaces. */
export const renderTable = (head: readonly string[], rows: readonly (readonly string[])[]): string => {
  const all = [head, ...rows].map((row) => row.map(sanitizeLine))
  const widths = head.map((_, column) => Math.max(...all.map((row) => stringWidth(row[column] ?? ''))))
  const line = (row: readonly string[]): string =>
    row
      .map((cell, column) => cell + ' '.repeat((widths[column] ?? 0) - stringWidth(cell)))
      .join('  ')
      .trimEnd()
  return `${all.map(line).join('\n')}\n`
}
