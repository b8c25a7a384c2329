import type { BenchRow } from './row.ts'

const COLUMNS = ['name', 'value', 'limit', 'ratio', 'k3s'] as const

/** Formats rows as aligned text columns. Omits columns that no row uses. */
export const formatBenchTable = (rows: readonly BenchRow[]): string => {
  const used = COLUMNS.filter((column) => rows.some((row) => row[column] !== undefined))
  const lines = [
    used.map((column) => column.toUpperCase()),
    ...rows.map((row) => used.map((column) => row[column] ?? '')),
  ]
  const widths = used.map((_, index) => Math.max(...lines.map((line) => line[index]?.length ?? 0)))
  return lines
    .map(
      (line) =>
        `${line
          .map((cell, index) => cell.padEnd(widths[index] ?? 0))
          .join('  ')
          .trimEnd()}\n`,
    )
    .join('')
}
