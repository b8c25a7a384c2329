// The entry `@drover/protocol/wire`: frames, handshake and limits of the connection between agent and coordinator.
export { SIGNATURE_DOMAINS, HASH_PREFIXES, type SignatureDomain } from './domains.ts'
export { CLOSE_CODES, type CloseCode } from './close-codes.ts'
export {
  AGENT_PATH,
  BODY_LIMITS,
  PROTOCOL_VERSION,
  PROTOCOL_VERSIONS,
  SESSION_TIMEOUTS_MS,
  SUBPROTOCOL,
  WIRE_LIMITS,
  type MessageClass,
} from './limits.ts'
export {
  FRAME_KINDS,
  FRAME_MAGIC,
  MIN_FRAME_BYTES,
  FRAME_OFFSETS,
  SIGNATURE_LENGTH,
  ackBodySchema,
  byeBodySchema,
  frameHeaderSchema,
  type FrameDirection,
  type FrameHeader,
  type FrameKind,
} from './frame-layout.ts'
export {
  HANDSHAKE_MAGIC,
  HELLO_MODES,
  HELLO_OFFSETS,
  KEY_LENGTH,
  TOKEN_ID_LENGTH,
  type HelloMode,
} from './hello-layout.ts'
export { base64UrlUpTo, base64UrlOfLength, tlsPinSchema, sha256HexSchema } from './encoded-schemas.ts'
export {
  acceptSchema,
  challengeSchema,
  enrolmentRecordSchema,
  helloBodySchema,
  helloFactsSchema,
  machineIdentitySchema,
  nodeStateSchema,
  refuseCodeSchema,
  refuseSchema,
  signedEnrolmentSchema,
  successionRecordSchema,
  type AcceptMessage,
  type Challenge,
  type EnrolmentRecord,
  type HelloBody,
  type HelloFacts,
  type MachineIdentity,
  type NodeState,
  type RefuseMessage,
  type RefuseCode,
  type SignedEnrolment,
  type SuccessionRecord,
} from './handshake.ts'
export {
  MAX_SEALED_SECRET_BYTES,
  sealContextSchema,
  signedOrderSchema,
  type SealContext,
  type SignedOrderText,
} from './signed-bytes.ts'
export { createTokenBucket, type Rate, type TokenBucket } from './token-bucket.ts'
