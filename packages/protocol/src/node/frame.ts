import { CLOSE_CODES, type CloseCode, WIRE_LIMITS } from '../wire/limits.ts'
import { SIGNATURE_DOMAINS, type SignatureDomain } from '../wire/domains.ts'
import {
  FRAME_KINDS,
  FRAME_MAGIC,
  FRAME_OFFSETS,
  type FrameDirection,
  type FrameHeader,
  frameHeaderSchema,
  type FrameKind,
  MIN_FRAME_BYTES,
  SIGNATURE_LENGTH,
} from '../wire/layout.ts'
import { concatBytes, dataViewOf, utf8 } from './bytes.ts'
import { encodeJsonBytes, parseJsonBytesAs } from './json-bytes.ts'
import { sign, type SigningKey, verify, type VerifyKey } from './sign.ts'

/** A frame's content, excluding its sequence number. `body` is raw bytes. */
export type FrameContent = { kind: FrameKind; header: FrameHeader; body: Uint8Array }

/** A frame's session and direction. The signature covers both. */
type FrameSession = { direction: FrameDirection; sessionId: Uint8Array }

/** A verified and decoded frame, or a close code and a reason that doesn't quote the frame. */
type FrameResult = { ok: true; frame: FrameContent } | { ok: false; close: CloseCode; reason: string }

/** Encodes and signs a frame. Throws RangeError if the header or body exceeds its limit. */
export const encodeFrame = (
  content: FrameContent,
  session: FrameSession & { seq: number },
  key: SigningKey,
): Uint8Array => {
  const header = encodeJsonBytes(content.header)
  if (header.length > WIRE_LIMITS.header) throw new RangeError('frame header too long')
  if (content.body.length > bodyLimit(content.kind)) throw new RangeError('frame body too long')
  const head = new Uint8Array(FRAME_OFFSETS.header)
  const view = dataViewOf(head)
  head.set(utf8(FRAME_MAGIC))
  view.setUint8(FRAME_OFFSETS.kind, FRAME_KINDS[content.kind])
  view.setUint16(FRAME_OFFSETS.headerLength, header.length)
  view.setUint32(FRAME_OFFSETS.bodyLength, content.body.length)
  view.setBigUint64(FRAME_OFFSETS.seq, BigInt(session.seq))
  const unsigned = concatBytes([head, header, content.body])
  return concatBytes([unsigned, sign(domainOf(session.direction), [session.sessionId, unsigned], key)])
}

/** Verifies a frame's signature, session and sequence number before parsing its header. */
export const decodeFrame = (
  bytes: Uint8Array,
  expected: FrameSession & { seq: number },
  key: VerifyKey,
): FrameResult => {
  const head = readHead(bytes)
  if (!head.ok) return head
  const unsigned = bytes.subarray(0, bytes.length - SIGNATURE_LENGTH)
  const signature = bytes.subarray(bytes.length - SIGNATURE_LENGTH)
  if (!verify(domainOf(expected.direction), [expected.sessionId, unsigned], { signature, key })) {
    return refuse(CLOSE_CODES.badSignature, 'signature')
  }
  if (head.seq !== BigInt(expected.seq)) return refuse(CLOSE_CODES.badSignature, 'sequence')
  const bodyAt = FRAME_OFFSETS.header + head.headerLength
  const header = parseJsonBytesAs(frameHeaderSchema, unsigned.subarray(FRAME_OFFSETS.header, bodyAt))
  if (!header.ok) return refuse(CLOSE_CODES.malformed, `header: ${header.reason}`)
  return { ok: true, frame: { kind: head.kind, header: header.value, body: unsigned.subarray(bodyAt) } }
}

type RefusedFrame = { ok: false; close: CloseCode; reason: string }
type Head = { ok: true; kind: FrameKind; headerLength: number; seq: bigint }

const refuse = (close: CloseCode, reason: string): RefusedFrame => ({ ok: false, close, reason })

const readHead = (bytes: Uint8Array): Head | RefusedFrame => {
  if (bytes.length < MIN_FRAME_BYTES) return refuse(CLOSE_CODES.malformed, 'too short')
  const magic = magicFault(bytes)
  if (magic !== null) return refuse(magic, 'magic')
  const view = dataViewOf(bytes)
  const kind = kindOf(view.getUint8(FRAME_OFFSETS.kind))
  if (kind === null) return refuse(CLOSE_CODES.malformed, 'kind')
  if (view.getUint8(FRAME_OFFSETS.flags) !== 0) return refuse(CLOSE_CODES.malformed, 'flags')
  const headerLength = view.getUint16(FRAME_OFFSETS.headerLength)
  const bodyLength = view.getUint32(FRAME_OFFSETS.bodyLength)
  if (headerLength > WIRE_LIMITS.header) return refuse(CLOSE_CODES.malformed, 'header length')
  if (bytes.length !== MIN_FRAME_BYTES + headerLength + bodyLength)
    return refuse(CLOSE_CODES.malformed, 'length')
  if (bodyLength > bodyLimit(kind)) return refuse(CLOSE_CODES.tooLarge, 'body length')
  return { ok: true, kind, headerLength, seq: view.getBigUint64(FRAME_OFFSETS.seq) }
}

/** `DRV` followed by a different digit is another version of the frame layout. Any other magic is malformed. */
const magicFault = (bytes: Uint8Array): CloseCode | null => {
  const magic = Buffer.from(bytes.subarray(0, FRAME_MAGIC.length)).toString('latin1')
  if (magic === FRAME_MAGIC) return null
  return /^DRV[0-9]$/.test(magic) ? CLOSE_CODES.version : CLOSE_CODES.malformed
}

const kindOf = (code: number): FrameKind | null => {
  if (code === FRAME_KINDS.data) return 'data'
  if (code === FRAME_KINDS.ack) return 'ack'
  return code === FRAME_KINDS.bye ? 'bye' : null
}

const bodyLimit = (kind: FrameKind): number =>
  ({ data: WIRE_LIMITS.dataBody, ack: WIRE_LIMITS.ackBody, bye: WIRE_LIMITS.byeBody })[kind]

const domainOf = (direction: FrameDirection): SignatureDomain =>
  direction === 'a2c' ? SIGNATURE_DOMAINS.frameToCoordinator : SIGNATURE_DOMAINS.frameToAgent

/** Options for one end of an open session. `sends` is the direction in which this end writes. */
type FrameChannelOptions = {
  sends: FrameDirection
  sessionId: Uint8Array
  key: SigningKey
  peer: VerifyKey
}

/**
 * Encodes and decodes the frames of one session. Each direction has its own sequence number, which starts at
 * 1 and rises by 1.
 */
export type FrameChannel = {
  /** Encodes and signs the next outgoing frame. */
  seal: (content: FrameContent) => Uint8Array
  /**
   * Verifies and decodes the next incoming frame. After a failure, the session must be closed with the
   * returned code.
   */
  open: (bytes: Uint8Array) => FrameResult
}

/** Creates the frame channel for one session. It must not outlive the connection. */
export const createFrameChannel = (options: FrameChannelOptions): FrameChannel => {
  const { sends, sessionId, key, peer } = options
  const receives: FrameDirection = sends === 'a2c' ? 'c2a' : 'a2c'
  let sent = 0
  let received = 0
  return {
    seal: (content) => {
      const bytes = encodeFrame(content, { direction: sends, sessionId, seq: sent + 1 }, key)
      sent += 1
      return bytes
    },
    open: (bytes) => {
      const result = decodeFrame(bytes, { direction: receives, sessionId, seq: received + 1 }, peer)
      if (result.ok) received += 1
      return result
    },
  }
}
