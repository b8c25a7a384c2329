const CONTROL_CHARACTERS =
  /[\u0000-\u0009\u000b-\u001f\u007f-\u009f\u200b-\u200f\u202a-\u202e\u2060-\u2069\ufeff]/g

/**
 * Makes text from a host safe to print on a terminal by removing control characters, escapes, and zero-width
 * and bidi marks. Newlines are kept.
 */
export const sanitizeText = (text: string): string => text.replaceAll(CONTROL_CHARACTERS, '')

/** Like `sanitizeText`, but also replaces newlines with spaces. */
export const sanitizeLine = (text: string): string => sanitizeText(text).replaceAll('\n', ' ')

/** Ends each line with a newline. */
export const joinLines = (lines: readonly string[]): string => lines.map((line) => `${line}\n`).join('')

/** Like `joinLines`, for lines that may contain text from a host. */
export const sanitizeLines = (lines: readonly string[]): string => joinLines(lines.map(sanitizeLine))
