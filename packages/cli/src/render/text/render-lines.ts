import { joinLines, sanitizeLine } from '../../sanitize-text.ts'
import { wrapLines } from './wrap-line.ts'

/** Sanitises lines that may contain text from hosts, and wraps them to the terminal. */
export const renderLines = (lines: readonly string[], columns: number): string =>
  joinLines(wrapLines(lines.map(sanitizeLine), columns))
