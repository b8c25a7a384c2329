import stringWidth from 'string-width'
import { cleanLine } from '../clean-text.ts'

/** Renders a kubectl-style table: columns padded to their widest cell and separated by two spaces. */
export const table = (head: readonly string[], rows: readonly (readonly string[])[]): string => {
  const all = [head, ...rows].map((row) => row.map(cleanLine))
  const widths = head.map((_, column) => Math.max(...all.map((row) => stringWidth(row[column] ?? ''))))
  const line = (row: readonly string[]): string =>
    row
      .map((cell, column) => cell + ' '.repeat((widths[column] ?? 0) - stringWidth(cell)))
      .join('  ')
      .trimEnd()
  return `${all.map(line).join('\n')}\n`
}
