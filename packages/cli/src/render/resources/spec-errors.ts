import type { FieldError } from '@drover/protocol'

/** Formats an error as `FILE:LINE:COLUMN: error: …`, which editors and CI systems turn into a link. */
export const specErrorLine = (
  name: string,
  { line, column, path, reason, value, nearest }: FieldError,
): string =>
  [
    line === null ? name : `${name}:${String(line)}:${String(column ?? 1)}`,
    ': error: ',
    path === '' ? '' : `${path}: `,
    reason,
    value === null ? '' : ` (${value})`,
    nearest === null ? '' : `; did you mean ${nearest}?`,
  ].join('')
