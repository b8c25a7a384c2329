import { createHash } from 'node:crypto'

/**
 * Identifies the server token that decrypts a snapshot: the first 12 hex digits of the SHA-256 of the token
 * file, including its trailing newline.
 */
export const serverTokenFingerprint = (secret: string | Uint8Array): string =>
  createHash('sha256').update(secret).update('\n').digest('hex').slice(0, 12)
