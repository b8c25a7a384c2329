import * as z from 'zod'

/** First four bytes of a frame, as text; the last character is the frame layout's version. */
export const FRAME_MAGIC = 'DRV1'
/** The code of each frame kind, stored in byte 4. */
export const FRAME_KINDS = { data: 1, ack: 2, bye: 3 } as const
export type FrameKind = keyof typeof FRAME_KINDS

/**
 * The byte offsets of a frame's fields, all big-endian: magic 4, kind 1, flags 1 (zero), header length 2,
 * body length 4, sequence number 8, then the header, the body and a 64-byte Ed25519 signature.
 */
export const FRAME_OFFSETS = {
  magic: 0,
  kind: 4,
  flags: 5,
  headerLength: 6,
  bodyLength: 8,
  seq: 12,
  header: 20,
} as const
/** The length of an Ed25519 signature in bytes. */
export const SIGNATURE_LENGTH = 64
/** The smallest well-formed frame has only the fixed fields and a signature. */
export const MIN_FRAME_BYTES = FRAME_OFFSETS.header + SIGNATURE_LENGTH

/** A frame's JSON header: the message type, its id, and the id of the message that it replies to. */
export const frameHeaderSchema = z.strictObject({
  t: z.string().regex(/^[a-z][a-z0-9.-]{0,63}$/),
  id: z.uuid(),
  re: z.uuid().optional(),
})
export type FrameHeader = z.infer<typeof frameHeaderSchema>

/** The body of an ack frame: the ids of messages that its sender has stored durably. */
export const ackBodySchema = z.strictObject({ ids: z.array(z.uuid()).min(1).max(256) })
/** The body of a bye frame: a code for why the sender is disconnecting. */
export const byeBodySchema = z.strictObject({ code: z.string().regex(/^[a-z][a-z-]{0,63}$/) })

/** Agent to coordinator (`a2c`) or the reverse (`c2a`). A frame's signature covers its direction. */
export type FrameDirection = 'a2c' | 'c2a'

/** First four bytes of the handshake messages, as text; the last character is the layout's version. */
export const HANDSHAKE_MAGIC = { challenge: 'DRC1', hello: 'DRH1', accept: 'DRA1', refuse: 'DRR1' } as const

/** The code of each HELLO mode, stored in its sixth byte. */
export const HELLO_MODES = { enrol: 1, resume: 2 } as const
export type HelloMode = keyof typeof HELLO_MODES

/**
 * The byte offsets of HELLO's fields. Keys are at fixed offsets, so that signatures can be verified before
 * any parsing. The body is followed by the host's 64-byte signature and, when enrolling, the token's.
 */
export const HELLO_OFFSETS = {
  magic: 0,
  version: 4,
  mode: 5,
  nodePub: 6,
  sealPub: 38,
  tokenId: 70,
  nonceC: 80,
  nonceA: 112,
  bodyLength: 144,
  body: 148,
} as const

/** The length in bytes of a raw public key, and also of a nonce. */
export const KEY_LENGTH = 32
/** The length of a token id. When resuming, HELLO has ten zero bytes in its place. */
export const TOKEN_ID_LENGTH = 10
