import { createHash } from 'node:crypto'
import { base32nopad } from '@scure/base'

/** Lower-case base32 (RFC 4648 alphabet) without padding. */
export const toBase32 = (bytes: Uint8Array): string => base32nopad.encode(bytes).toLowerCase()

/**
 * Decodes lower-case base32. Returns null for upper case, padding, look-alike characters, impossible lengths
 * and non-zero spare bits, so that each byte array has exactly one encoding.
 */
export const fromBase32 = (text: string): Uint8Array | null => {
  // Check the letters first: toUpperCase() also turns some others, such as ı, into letters of the alphabet.
  if (!/^[a-z2-7]*$/.test(text)) return null
  try {
    return base32nopad.decode(text.toUpperCase())
  } catch {
    return null
  }
}

/** Four base32 characters, which hold 20 bits of SHA-256. */
export const CHECKSUM_LENGTH = 4

/** Computes a short checksum that catches typos. It doesn't protect against deliberate changes. */
export const checksum = (text: string): string =>
  toBase32(createHash('sha256').update('drover text\0').update(text).digest().subarray(0, 3)).slice(
    0,
    CHECKSUM_LENGTH,
  )
