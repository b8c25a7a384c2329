import { alignColumns } from './columns.ts'

/** Renders a kubectl-style table: columns padded to their widest cell and separated by two spaces. */
export const renderTable = (head: readonly string[], rows: readonly (readonly string[])[]): string =>
  `${alignColumns([head, ...rows], 0).join('\n')}\n`
