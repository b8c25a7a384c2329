import { createHash } from 'node:crypto'

const ALPHABET = 'abcdefghijklmnopqrstuvwxyz234567'

/** Lower-case base32 (RFC 4648 alphabet) without padding. */
export const toBase32 = (bytes: Uint8Array): string => {
  let text = ''
  let bits = 0
  let buffer = 0
  for (const byte of bytes) {
    buffer = (buffer << 8) | byte
    for (bits += 8; bits >= 5; bits -= 5) text += ALPHABET.charAt((buffer >>> (bits - 5)) & 31)
    buffer &= (1 << bits) - 1
  }
  return bits === 0 ? text : text + ALPHABET.charAt((buffer << (5 - bits)) & 31)
}

/**
 * Decodes lower-case base32. Returns null for upper case, padding, look-alike characters, impossible lengths
 * and non-zero spare bits, so that each byte array has exactly one encoding.
 */
export const fromBase32 = (text: string): Uint8Array | null => {
  const bytes = new Uint8Array(Math.floor((text.length * 5) / 8))
  let bits = 0
  let buffer = 0
  let at = 0
  for (const character of text) {
    const value = ALPHABET.indexOf(character)
    if (value < 0) return null
    buffer = (buffer << 5) | value
    bits += 5
    if (bits < 8) continue
    bits -= 8
    bytes[at] = buffer >>> bits
    at += 1
    buffer &= (1 << bits) - 1
  }
  return bits >= 5 || buffer !== 0 ? null : bytes
}

/** Four base32 characters, which hold 20 bits of SHA-256. */
export const CHECKSUM_LENGTH = 4

/** Computes a short checksum that catches typos. It doesn't protect against deliberate changes. */
export const checksum = (text: string): string =>
  toBase32(createHash('sha256').update('drover text\0').update(text).digest().subarray(0, 3)).slice(
    0,
    CHECKSUM_LENGTH,
  )
