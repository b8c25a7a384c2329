const CONTROL = /[\u0000-\u0009\u000b-\u001f\u007f-\u009f\u200b-\u200f\u202a-\u202e\u2060-\u2069\ufeff]/g

/**
 * Makes text from a host safe to print on a terminal by removing control characters, escapes, and zero-width
 * and bidi marks. Newlines are kept.
 */
export const sanitizeText = (text: string): string => text.replaceAll(CONTROL, '')

/** Like `sanitizeText`, but also replaces newlines with spaces. */
export const sanitizeLine = (text: string): string => sanitizeText(text).replaceAll('\n', ' ')
