// The entry `@drover/protocol/wire`: frames, handshake and limits of the connection between agent and coordinator.
export { SIGNATURE_DOMAINS } from './domains.ts'
export {
  CLOSE_CODES,
  type CloseCode,
  AGENT_WEBSOCKET_PATH,
  MESSAGE_BODY_LIMITS,
  SESSION_TIMEOUTS_MS,
  SUBPROTOCOL,
  WIRE_LIMITS,
  type MessageLimitCategory,
  COORDINATORS_HEADER,
  REPLACED_BY_HEADER,
  STANDBY_HEADER,
} from './limits.ts'
export {
  FRAME_MAGIC,
  FRAME_OFFSETS,
  SIGNATURE_LENGTH,
  ackBodySchema,
  byeBodySchema,
  HANDSHAKE_MAGIC,
  HELLO_OFFSETS,
} from './layout.ts'
export { base64UrlUpTo, base64UrlOfLength, tlsPinSchema } from './encoded-schemas.ts'
export {
  helloFactsSchema,
  signedEnrolmentSchema,
  type AcceptMessage,
  type HelloBody,
  type HelloFacts,
  type MachineIdentity,
  type HostAdmissionState,
  type RefuseCode,
  type SignedEnrolment,
} from './handshake.ts'
export {
  coordinatorUrlSchema,
  EPOCHS_PER_TERM,
  type EpochStatement,
  isLaterTerm,
  type SignedEpochStatement,
  type TakeoverInfo,
  takeoverInfoSchema,
  termOf,
} from './takeover.ts'
export { type SignedOrderText } from './signed-bytes.ts'
export { createTokenBucket, type TokenBucketRate, type TokenBucket } from './token-bucket.ts'
export { WATCHABLE, type Watchable } from './watchable.ts'
export { RELAY_WEBSOCKET_PATH, type RelayTarget } from './relay.ts'
