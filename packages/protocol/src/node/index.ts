export { decodeText } from './decode-text.ts'
export { concatBytes, equalBytes, fromBase64Url, fromUtf8, toBase64Url, utf8 } from './bytes.ts'
export { encodeJsonBytes, type JsonResult, parseJsonBytes, parseJsonBytesAs } from './json-bytes.ts'
export { factsDigest, reportDigest, withoutRaftIndex } from './report-digest.ts'
export { toBase32 } from './base32.ts'
export { privateKeyObject, rawPublicKey, validateEncryptionKey } from './points.ts'
export {
  sign,
  bytesToSign,
  signingKeyFromSeed,
  toVerifyKey,
  type SigningKey,
  type VerifyKey,
} from './sign.ts'
export {
  generateEncryptionKeyPair,
  generateSigningPair,
  hostIdOf,
  keyFingerprint,
  formatPublicKey,
  parsePublicKey,
  deriveEncryptionKeyPair,
  type RawKeyPair,
} from './keys.ts'
export { generateToken, parseToken, tokenSigningKey, formatToken, type TokenParts } from './token.ts'
export { dial, createTcpDialer, type Dial, type DialResult } from './http/dial.ts'
export { connectTcp } from './http/connect-tcp.ts'
export { connectUnverified } from './http/connect-tls.ts'
export { sendHttpRequest, isInsecureUrl } from './http/http-request.ts'
export { httpGetWithRetry, type LookupOptions } from './http/http-get.ts'
export { PermanentDownloadError } from './http/download-errors.ts'
export { streamDownload } from './http/stream-download.ts'
export { postAlert } from './http/post-alert.ts'
export { trustSystemCas } from './http/system-cas.ts'
export {
  encodeBackupHeader,
  createBackupDecryptor,
  createBackupEncryptor,
  freeBytes,
  parseBackupHeader,
  type BackupDecryptor,
  type BackupEncryptor,
  serverTokenFingerprint,
} from './backup-encryption.ts'
export { encryptAtRest, decryptAtRest, unsealSecret, sealSecret } from './seal.ts'
export {
  followKeyRotations,
  formatReleaseKey,
  formatReleaseSecret,
  isReleaseKey,
  openSignedRelease,
  parseReleaseSecret,
  signKeyRotation,
  signRelease,
} from './release-key.ts'
export { verifySignedOrder, signOrder } from './order.ts'
export { verifyEnrolment, signEnrolment } from './enrolment.ts'
export {
  listCoordinatorIdentities,
  latestCoordinatorIdentity,
  signKeyRotationRecord,
  type PinnedIdentity,
  fetchKeyRotationRecords,
} from './succession.ts'
export {
  countRotations,
  foreignSignerError,
  parseSelfSignedManifest,
  signManifest,
  verifyManifest,
} from './signed-manifest.ts'
export { findAgeIdentities, findCoordinatorKeys } from './find-keys.ts'
export { presentEpochStatement, signEpochStatement, verifyEpochStatement } from './epoch-statement.ts'
export { type FrameContent, createFrameChannel, type FrameChannel } from './frame.ts'
export { sessionIdOf, transcriptHash, encodeHello, parseHandshakeHello } from './hello-bytes.ts'
export {
  encodeAccept,
  encodeChallenge,
  encodeRefuse,
  readHandshakeReply,
  readChallenge,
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
  type ClientHandshake,
  type ClientHandshakeStep,
  type HandshakeCredentials,
} from './handshake-client.ts'
export {
  createServerHandshake,
  type AdmittedHost,
  type ServerHandshake,
  type ServerHandshakeOptions,
  type CoordinatorHandshakeIdentity,
  type SessionOffer,
} from './handshake-server.ts'
export { TAR_BLOCK_BYTES, TAR_END, tarEntry, tarHeader, tarPadding, type TarEntry } from './tar.ts'
export { certificatePin, openPinnedSocket, TLS_PROXY_ADVICE } from './http/pinned-socket.ts'
export { createFileDurably, fsyncFolderSync, fsyncPath, writeFileDurably } from './write-durable.ts'
export {
  type LanAddresses,
  lanAddressesFor,
  lanInterfaceOf,
  readLanAddresses,
  searchLan,
} from './http/lan-search.ts'
export { readClusterObjects } from './read-cluster-objects.ts'
