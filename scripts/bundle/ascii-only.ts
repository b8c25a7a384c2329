const NON_ASCII = /[^\0-\x7F]/g
const IN_RAW_TEMPLATE = /\.raw`[^`]*[^\0-\x7F]/

/**
 * Escapes the characters that esbuild leaves in regular expressions. A single one makes Node decode the file
 * into two bytes a character, which takes twice the memory and a tenth of a command's time.
 */
export const toAsciiOnly = (code: string): string => {
  const [raw] = IN_RAW_TEMPLATE.exec(code) ?? []
  if (raw !== undefined) throw new Error(`an escape would change this raw template: ${raw.slice(-80)}`)
  return code.replaceAll(NON_ASCII, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`)
}
