import type * as z from 'zod'
import { SIGNATURE_DOMAINS, type SignatureDomain } from '../wire/domains.ts'
import { HANDSHAKE_MAGIC, SIGNATURE_LENGTH } from '../wire/layout.ts'
import {
  type AcceptMessage,
  acceptSchema,
  type Challenge,
  challengeSchema,
  type RefuseMessage,
  refuseSchema,
} from '../wire/handshake.ts'
import { WIRE_LIMITS } from '../wire/limits.ts'
import { concatBytes, equalBytes, utf8 } from './bytes.ts'
import { encodeJsonBytes, type JsonResult, parseJsonBytesAs } from './json-bytes.ts'
import { sign, type SigningKey, verify, type VerifyKey } from './sign.ts'

const MAGIC_LENGTH = 4

/**
 * Encodes the CHALLENGE handshake message as magic bytes and unsigned JSON. Its exact bytes go into the
 * handshake's transcript hash.
 */
export const encodeChallenge = (challenge: Challenge): Uint8Array =>
  concatBytes([utf8(HANDSHAKE_MAGIC.challenge), encodeJsonBytes(challenge)])

/** Parses the coordinator's CHALLENGE handshake message, and rejects one over 512 bytes. */
export const readChallenge = (bytes: Uint8Array): JsonResult<Challenge> => {
  if (bytes.length > WIRE_LIMITS.challenge) return { ok: false, reason: 'too long' }
  if (!startsWith(bytes, HANDSHAKE_MAGIC.challenge)) return { ok: false, reason: 'magic' }
  return parseJsonBytesAs(challengeSchema, bytes.subarray(MAGIC_LENGTH))
}

/** Encodes ACCEPT as magic bytes, JSON, and a signature that also covers the transcript. */
export const encodeAccept = (accept: AcceptMessage, transcript: Uint8Array, key: SigningKey): Uint8Array =>
  appendSignature(concatBytes([utf8(HANDSHAKE_MAGIC.accept), encodeJsonBytes(accept)]), {
    domain: SIGNATURE_DOMAINS.accept,
    transcript,
    key,
  })

/** Encodes REFUSE, which is signed like ACCEPT. */
export const encodeRefuse = (refuse: RefuseMessage, transcript: Uint8Array, key: SigningKey): Uint8Array =>
  appendSignature(concatBytes([utf8(HANDSHAKE_MAGIC.refuse), encodeJsonBytes(refuse)]), {
    domain: SIGNATURE_DOMAINS.refuse,
    transcript,
    key,
  })

/** The result of verifying and parsing the coordinator's reply to HELLO. */
type HandshakeReply =
  | { kind: 'accept'; accept: AcceptMessage }
  | { kind: 'refuse'; refuse: RefuseMessage }
  | { kind: 'bad'; fault: 'malformed' | 'signature'; reason: string }

/** Verifies ACCEPT or REFUSE against the pinned key and this connection's transcript before parsing it. */
export const readHandshakeReply = (
  bytes: Uint8Array,
  transcript: Uint8Array,
  key: VerifyKey,
): HandshakeReply => {
  const end = bytes.length - SIGNATURE_LENGTH
  if (end < MAGIC_LENGTH || end > WIRE_LIMITS.acceptBody + MAGIC_LENGTH)
    return invalidReply('malformed', 'length')
  const isAccept = startsWith(bytes, HANDSHAKE_MAGIC.accept)
  if (!isAccept && !startsWith(bytes, HANDSHAKE_MAGIC.refuse)) return invalidReply('malformed', 'magic')
  const domain = isAccept ? SIGNATURE_DOMAINS.accept : SIGNATURE_DOMAINS.refuse
  const unsigned = bytes.subarray(0, end)
  if (!verify(domain, [transcript, unsigned], { signature: bytes.subarray(end), key }))
    return invalidReply('signature', 'signature')
  const body = unsigned.subarray(MAGIC_LENGTH)
  return isAccept
    ? answer(acceptSchema, body, (accept) => ({ kind: 'accept', accept }))
    : answer(refuseSchema, body, (refuse) => ({ kind: 'refuse', refuse }))
}

const answer = <T>(
  schema: z.ZodType<T>,
  body: Uint8Array,
  make: (value: T) => HandshakeReply,
): HandshakeReply => {
  const read = parseJsonBytesAs(schema, body)
  return read.ok ? make(read.value) : invalidReply('malformed', read.reason)
}

const invalidReply = (fault: 'malformed' | 'signature', reason: string): HandshakeReply => ({
  kind: 'bad',
  fault,
  reason,
})

const appendSignature = (
  unsigned: Uint8Array,
  by: { domain: SignatureDomain; transcript: Uint8Array; key: SigningKey },
): Uint8Array => concatBytes([unsigned, sign(by.domain, [by.transcript, unsigned], by.key)])

const startsWith = (bytes: Uint8Array, magic: string): boolean =>
  equalBytes(bytes.subarray(0, MAGIC_LENGTH), utf8(magic))
