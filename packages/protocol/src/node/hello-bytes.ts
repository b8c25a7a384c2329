import { createHash } from 'node:crypto'
import { CLOSE_CODES, type CloseCode, PROTOCOL_VERSION, WIRE_LIMITS } from '../wire/limits.ts'
import {
  HANDSHAKE_MAGIC,
  HELLO_MODES,
  HELLO_OFFSETS,
  type HelloMode,
  KEY_LENGTH,
  SIGNATURE_LENGTH,
  TOKEN_ID_LENGTH,
} from '../wire/layout.ts'
import { concatBytes, dataViewOf, utf8 } from './bytes.ts'
import { HANDSHAKE_HASH_PREFIXES } from '../wire/domains.ts'

/** The fixed-offset fields of the HELLO handshake message. `tokenId` is null when an enrolled host reconnects. */
type HelloFixedFields = {
  mode: HelloMode
  nodePub: Uint8Array
  sealPub: Uint8Array
  tokenId: string | null
  nonceC: Uint8Array
  nonceA: Uint8Array
}

/** A parsed but unverified HELLO. `unsigned` holds the bytes that both signatures cover. */
export type UnverifiedHello = HelloFixedFields & {
  body: Uint8Array
  unsigned: Uint8Array
  nodeSignature: Uint8Array
  tokenSignature: Uint8Array | null
}

/** Encodes HELLO without its signatures. */
export const encodeHello = (head: HelloFixedFields, body: Uint8Array): Uint8Array => {
  const fixed = new Uint8Array(HELLO_OFFSETS.body)
  const view = dataViewOf(fixed)
  fixed.set(utf8(HANDSHAKE_MAGIC.hello))
  view.setUint8(HELLO_OFFSETS.version, PROTOCOL_VERSION)
  view.setUint8(HELLO_OFFSETS.mode, HELLO_MODES[head.mode])
  fixed.set(head.nodePub, HELLO_OFFSETS.nodePub)
  fixed.set(head.sealPub, HELLO_OFFSETS.sealPub)
  fixed.set(utf8(head.tokenId ?? ''), HELLO_OFFSETS.tokenId)
  fixed.set(head.nonceC, HELLO_OFFSETS.nonceC)
  fixed.set(head.nonceA, HELLO_OFFSETS.nonceA)
  view.setUint32(HELLO_OFFSETS.bodyLength, body.length)
  return concatBytes([fixed, body])
}

/** Splits HELLO at its fixed offsets, or returns a close code if it is malformed. */
export const parseHandshakeHello = (
  bytes: Uint8Array,
): { ok: true; hello: UnverifiedHello } | { ok: false; close: CloseCode } => {
  if (bytes.length > HELLO_OFFSETS.body + WIRE_LIMITS.helloBody + 2 * SIGNATURE_LENGTH)
    return refuse(CLOSE_CODES.tooLarge)
  const early = earlyFault(bytes)
  if (early !== null) return refuse(early)
  const mode = modeOf(bytes)
  const end = HELLO_OFFSETS.body + dataViewOf(bytes).getUint32(HELLO_OFFSETS.bodyLength)
  const signatures = mode === 'enrol' ? 2 : 1
  if (mode === null || bytes.length !== end + signatures * SIGNATURE_LENGTH)
    return refuse(CLOSE_CODES.malformed)
  const tokenId = tokenIdOf(bytes, mode)
  if (tokenId === undefined) return refuse(CLOSE_CODES.malformed)
  const hello: UnverifiedHello = {
    mode,
    nodePub: bytes.slice(HELLO_OFFSETS.nodePub, HELLO_OFFSETS.nodePub + KEY_LENGTH),
    sealPub: bytes.slice(HELLO_OFFSETS.sealPub, HELLO_OFFSETS.sealPub + KEY_LENGTH),
    tokenId,
    nonceC: bytes.slice(HELLO_OFFSETS.nonceC, HELLO_OFFSETS.nonceC + KEY_LENGTH),
    nonceA: bytes.slice(HELLO_OFFSETS.nonceA, HELLO_OFFSETS.nonceA + KEY_LENGTH),
    body: bytes.slice(HELLO_OFFSETS.body, end),
    unsigned: bytes.slice(0, end),
    nodeSignature: bytes.slice(end, end + SIGNATURE_LENGTH),
    tokenSignature: mode === 'enrol' ? bytes.slice(end + SIGNATURE_LENGTH) : null,
  }
  return { ok: true, hello }
}

const refuse = (close: CloseCode): { ok: false; close: CloseCode } => ({ ok: false, close })

const earlyFault = (bytes: Uint8Array): CloseCode | null => {
  const magic = Buffer.from(bytes.subarray(0, HANDSHAKE_MAGIC.hello.length)).toString('latin1')
  if (magic !== HANDSHAKE_MAGIC.hello)
    return /^DRH[0-9]$/.test(magic) ? CLOSE_CODES.version : CLOSE_CODES.malformed
  if (bytes.length < HELLO_OFFSETS.body + SIGNATURE_LENGTH) return CLOSE_CODES.malformed
  return bytes[HELLO_OFFSETS.version] === PROTOCOL_VERSION ? null : CLOSE_CODES.version
}

const modeOf = (bytes: Uint8Array): HelloMode | null => {
  const code = bytes[HELLO_OFFSETS.mode]
  if (code === HELLO_MODES.enrol) return 'enrol'
  return code === HELLO_MODES.resume ? 'resume' : null
}

/**
 * Returns the join token id of an enrolling host, null for a reconnecting host, and undefined if the token id
 * field is malformed.
 */
const tokenIdOf = (bytes: Uint8Array, mode: HelloMode): string | null | undefined => {
  const raw = bytes.subarray(HELLO_OFFSETS.tokenId, HELLO_OFFSETS.tokenId + TOKEN_ID_LENGTH)
  if (mode === 'resume') return raw.every((byte) => byte === 0) ? null : undefined
  const text = Buffer.from(raw).toString('latin1')
  return /^[a-z2-7]{10}$/.test(text) ? text : undefined
}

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
