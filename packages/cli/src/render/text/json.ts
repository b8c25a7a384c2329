const INVISIBLE_CHARACTERS = /[\u007f-\u009f\u200b-\u200f\u2028-\u202e\u2060-\u2069\ufeff]/g

const escapeInvisible = (json: string): string =>
  json.replaceAll(
    INVISIBLE_CHARACTERS,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  )

/** Formats a value as indented JSON, escaping characters that a terminal would interpret. */
export const jsonText = (value: unknown): string => `${escapeInvisible(JSON.stringify(value, null, 2))}\n`

/** Like `jsonText`, but on a single line. */
export const jsonLine = (value: unknown): string => `${escapeInvisible(JSON.stringify(value))}\n`
