export { decodeText } from './decode-text.ts'
export { concatBytes, equalBytes, fromBase64Url, fromUtf8, toBase64Url, utf8 } from './bytes.ts'
export { jsonBytes, readJson, readJsonAs, type JsonResult } from './json-bytes.ts'
export { fromBase32, toBase32 } from './base32.ts'
export {
  SMALL_ORDER_ENCODINGS,
  privateKeyObject,
  rawPublicKey,
  validateSealKey,
  validateSigningKey,
  type Curve,
  type KeyFault,
} from './points.ts'
export {
  sign,
  signedInput,
  signingKeyFromSeed,
  verify,
  toVerifyKey,
  type SignedBy,
  type SigningKey,
  type VerifyKey,
} from './sign.ts'
export {
  generateSealPair,
  generateSigningPair,
  hostIdOf,
  keyFingerprint,
  formatPublicKey,
  parsePublicKey,
  sealPairFrom,
  type RawKeyPair,
} from './keys.ts'
export {
  generateToken,
  parseToken,
  tokenSigningKey,
  formatToken,
  type TokenParts,
  type TokenFault,
  type TokenKind,
  type TokenResult,
} from './token.ts'
export { dial, makeDial, type Dial, type DialResult } from './dial.ts'
export { tunnelIfProxied } from './tunnel.ts'
export { sendHttpRequest, type HttpRequestOptions } from './http-request.ts'
export { followRedirects, isInsecureUrl } from './follow-redirects.ts'
export {
  encodeBackupHeader,
  createBackupDecryptor,
  createBackupEncryptor,
  freeBytes,
  parseBackupHeader,
  type BackupDecryptor,
  type BackupEncryptor,
} from './backup-encryption.ts'
export { encryptAtRest, decryptAtRest, openSealed, sealSecret, type UnsealResult } from './seal.ts'
export { verifySignedOrder, signOrder, type VerifiedOrderResult } from './order.ts'
export { verifyEnrolment, signEnrolment } from './enrolment.ts'
export {
  allSuccessors,
  followSuccession,
  verifySuccession,
  signSuccession,
  type PinnedIdentity,
} from './succession.ts'
export { fetchSuccession } from './fetch-succession.ts'
export { decodeFrame, encodeFrame, type FrameContent, type FrameResult, type FrameSession } from './frame.ts'
export { createFrameChannel, type FrameChannel, type FrameChannelOptions } from './frame-channel.ts'
export { sessionIdOf, transcriptHash } from './transcript.ts'
export { encodeHello, splitHello, type HelloHead, type HelloParts } from './hello-bytes.ts'
export {
  encodeAccept,
  encodeChallenge,
  encodeRefuse,
  readHandshakeReply,
  readChallenge,
  type HandshakeReply,
} from './handshake-replies.ts'
export type {
  AdmissionPolicy,
  AdmissionDecision,
  EnrolHello,
  AuthenticatedHello,
  ResumeHello,
} from './admission.ts'
export {
  createClientHandshake,
  type ClientFault,
  type ClientHandshake,
  type ClientHandshakeOptions,
  type ClientHandshakeStep,
  type HandshakeCredentials,
} from './handshake-client.ts'
export {
  createServerHandshake,
  type AdmittedHost,
  type ServerHandshake,
  type ServerHandshakeOptions,
  type ServerIdentity,
  type ServerHandshakeStep,
  type SessionOffer,
} from './handshake-server.ts'
export { serverTokenFingerprint } from './token-fingerprint.ts'
