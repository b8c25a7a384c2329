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
