/** Hard size limits in bytes that apply to every connection, regardless of configuration. */
export const WIRE_LIMITS = {
  message: 524_288,
  fragments: 8,
  bufferedChunks: 256,
  challenge: 512,
  helloBody: 8_192,
  acceptBody: 8_192,
  header: 1_024,
  ackBody: 16_384,
  byeBody: 1_024,
  dataBody: 262_144,
  idsPerAck: 256,
} as const

/** The maximum body size of a data message in bytes, for each category of message. */
export const MESSAGE_BODY_LIMITS = {
  control: 65_536,
  inventory: 262_144,
  log: 32_768,
  plan: 262_144,
} as const

/** A message's category, which determines its size limit and rate-limit bucket. */
export type MessageLimitCategory = keyof typeof MESSAGE_BODY_LIMITS

/** The timeouts and intervals of an agent session, all measured on a monotonic clock. */
export const SESSION_TIMEOUTS_MS = {
  connect: 10_000,
  challenge: 5_000,
  hello: 5_000,
  accept: 10_000,
  firstFrame: 10_000,
  heartbeat: 15_000,
  dead: 45_000,
  drain: 10_000,
} as const

/** The only version of the protocol that this code speaks. */
export const PROTOCOL_VERSION = 1
/** Versions offered in CHALLENGE and HELLO, newest first. */
export const PROTOCOL_VERSIONS: readonly number[] = [PROTOCOL_VERSION]
/** The WebSocket subprotocol that both sides require. */
export const SUBPROTOCOL = 'drover1'
/** Path of the agents' WebSocket on the coordinator. */
export const AGENT_WEBSOCKET_PATH = '/agent/v1'
/** The path that serves the coordinator's key rotation records, which prove that a new certificate is its own. */
export const KEY_ROTATION_RECORDS_PATH = '/succession'

/** WebSocket close codes that Drover sends itself; 1002 and 1009 come from the WebSocket layer below. */
export const CLOSE_CODES = {
  malformed: 4400,
  badSignature: 4401,
  refused: 4403,
  timeout: 4408,
  superseded: 4409,
  tooLarge: 4413,
  version: 4426,
  rate: 4429,
  internal: 4500,
} as const

export type CloseCode = (typeof CLOSE_CODES)[keyof typeof CLOSE_CODES]

/** On PostgreSQL, every response lists the URLs of all coordinators in this header, the active one's first. */
export const COORDINATORS_HEADER = 'drover-coordinators'

/**
 * A coordinator that has been replaced sets this header on every response. The value lists the new
 * coordinator's URLs, or is `unknown`.
 */
export const REPLACED_BY_HEADER = 'drover-replaced-by'

/**
 * A standby coordinator sets this header. The standby hasn't processed the request, so the request can be
 * sent to another coordinator.
 */
export const STANDBY_HEADER = 'drover-standby'
