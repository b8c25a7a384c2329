import { createHash } from 'node:crypto'
import { HANDSHAKE_HASH_PREFIXES } from '../wire/domains.ts'
import { utf8, dataViewOf } from './bytes.ts'

/**
 * Hashes the handshake with SHA-256: the exact bytes of CHALLENGE, then of HELLO without its signatures. Each
 * is prefixed with its 32-bit length.
 */
export const transcriptHash = (challenge: Uint8Array, helloUnsigned: Uint8Array): Uint8Array =>
  new Uint8Array(
    createHash('sha256')
      .update(utf8(HANDSHAKE_HASH_PREFIXES.transcript))
      .update(lengthOf(challenge))
      .update(challenge)
      .update(lengthOf(helloUnsigned))
      .update(helloUnsigned)
      .digest(),
  )

/** Derives the 32-byte session id, which every frame's signature covers. */
export const sessionIdOf = (transcript: Uint8Array): Uint8Array =>
  new Uint8Array(
    createHash('sha256').update(utf8(HANDSHAKE_HASH_PREFIXES.session)).update(transcript).digest(),
  )

const lengthOf = (bytes: Uint8Array): Uint8Array => {
  const length = new Uint8Array(4)
  dataViewOf(length).setUint32(0, bytes.length)
  return length
}
