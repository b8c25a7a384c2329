// PostgreSQL's text can't hold NUL, which SQLite's can. NUL is stored as 01 01, and 01 as 01 02, which keeps
// the order and the prefixes of texts. JSON has neither character, so it is stored as it is.

export const encodeText = (text: string): string =>
  text.includes('\x00') || text.includes('\x01')
    ? text.replaceAll('\x01', '\x01\x02').replaceAll('\x00', '\x01\x01')
    : text

export const decodeText = (stored: string): string =>
  stored.includes('\x01')
    ? stored.replaceAll(/\x01[\x01\x02]/g, (pair) => (pair === '\x01\x01' ? '\x00' : '\x01'))
    : stored
