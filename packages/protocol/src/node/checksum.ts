import { createHash } from 'node:crypto'
import { toBase32 } from './base32.ts'

/** Four base32 characters, which hold 20 bits of SHA-256. */
export const CHECKSUM_LENGTH = 4

/** Computes a short checksum that catches typos. It doesn't protect against deliberate changes. */
export const checksum = (text: string): string =>
  toBase32(createHash('sha256').update('drover text\0').update(text).digest().subarray(0, 3)).slice(
    0,
    CHECKSUM_LENGTH,
  )
