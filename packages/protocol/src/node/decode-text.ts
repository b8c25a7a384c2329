/** Detects UTF-16 without a byte order mark, where every second byte of ASCII text is zero. */
const guessUtf16 = (bytes: Uint8Array): 'utf-16le' | 'utf-16be' | null => {
  const head = bytes.subarray(0, 256)
  const share = (first: number): number => {
    const every = head.filter((_, at) => at % 2 === first)
    return every.filter((byte) => byte === 0).length / Math.max(1, every.length)
  }
  if (share(1) > 0.7 && share(0) === 0) return 'utf-16le'
  return share(0) > 0.7 && share(1) === 0 ? 'utf-16be' : null
}

const encodingOf = (bytes: Uint8Array): string => {
  if (bytes[0] === 0xff && bytes[1] === 0xfe) return 'utf-16le'
  if (bytes[0] === 0xfe && bytes[1] === 0xff) return 'utf-16be'
  return guessUtf16(bytes) ?? 'utf-8'
}

/**
 * Decodes a file or pasted text as UTF-8 or UTF-16, with or without a byte order mark, falling back to
 * Windows-1252. The byte order mark is removed.
 */
export const decodeText = (bytes: Uint8Array): string => {
  try {
    return new TextDecoder(encodingOf(bytes), { fatal: true }).decode(bytes)
  } catch {
    return new TextDecoder('windows-1252').decode(bytes)
  }
}

/** Like `decodeText`, but returns null instead of guessing, so that a binary file isn't converted. */
export const decodeUnicodeText = (bytes: Uint8Array): string | null => {
  const encoding = encodingOf(bytes)
  try {
    const text = new TextDecoder(encoding, { fatal: true }).decode(bytes)
    // Almost any bytes are valid UTF-16, so also require that a quarter of the text is ASCII. Text in any
    // language has line ends, spaces or ASCII punctuation.
    const ascii = text.replaceAll(/[^\t\n\r -~]/g, '').length
    return encoding === 'utf-8' || ascii * 4 >= text.length ? text : null
  } catch {
    return null
  }
}
