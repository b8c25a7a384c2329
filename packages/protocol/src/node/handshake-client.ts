import { CLOSE_CODES, type CloseCode, PROTOCOL_VERSION, PROTOCOL_VERSIONS } from '../wire/limits.ts'
import { SIGNATURE_DOMAINS } from '../wire/domains.ts'
import type {
  AcceptMessage,
  HelloBody,
  HelloFacts,
  RefuseMessage,
  SignedEnrolment,
} from '../wire/handshake.ts'
import { readChallenge, readHandshakeReply } from './handshake-replies.ts'
import { concatBytes, equalBytes, fromBase64Url, toBase64Url } from './bytes.ts'
import { verifyEnrolment } from './enrolment.ts'
import { encodeHello, sessionIdOf, transcriptHash } from './hello-bytes.ts'
import { encodeJsonBytes } from './json-bytes.ts'
import { sign, type SigningKey, type VerifyKey } from './sign.ts'
import { type TokenParts, tokenSigningKey } from './token.ts'

/** A host authenticates with a join token the first time, and with its enrolment record afterwards. */
export type HandshakeCredentials =
  | { mode: 'enrol'; token: TokenParts }
  | { mode: 'resume'; enrolment: SignedEnrolment | null }

/**
 * The inputs of a client handshake: keys, the pinned coordinator key, host facts, the observed TLS pin, a
 * fresh 32-byte nonce, and the wall clock in ms (for display only).
 */
export type ClientHandshakeOptions = {
  node: SigningKey
  sealPub: Uint8Array
  coordinator: VerifyKey
  entry: HandshakeCredentials
  facts: HelloFacts
  tlsPin: string
  nonceA: Uint8Array
  wallTime: number
}

/**
 * The reason that a Drover agent aborts a handshake. A coordinator key mismatch is a security alarm: the
 * agent keeps its pinned key and doesn't fall back to another.
 */
type HandshakeFailureReason = 'malformed' | 'version' | 'coordinator-key-mismatch'

/**
 * The client's next action after a handshake message: send bytes, use the open session, handle a signed
 * refusal, or close.
 */
export type ClientHandshakeStep =
  | { do: 'send'; bytes: Uint8Array }
  | { do: 'open'; accept: AcceptMessage; sessionId: Uint8Array }
  | { do: 'refused'; refuse: RefuseMessage }
  | { do: 'fail'; close: CloseCode; fault: HandshakeFailureReason; reason: string }

/** The agent's side of the handshake. Pass it each received message and perform the returned step. */
export type ClientHandshake = { receive: (bytes: Uint8Array) => ClientHandshakeStep }

/** Creates the client handshake for one connection. It sends nothing until CHALLENGE arrives. */
export const createClientHandshake = (options: ClientHandshakeOptions): ClientHandshake => {
  let transcript: Uint8Array | null = null
  return {
    receive: (bytes) => {
      if (transcript !== null) return readReply(options, bytes, transcript)
      const challenge = readChallenge(bytes)
      if (!challenge.ok) return fail('malformed', `challenge: ${challenge.reason}`)
      const nonceC = fromBase64Url(challenge.value.nonceC)
      if (nonceC === null) return fail('malformed', 'challenge: nonce')
      if (!challenge.value.versions.includes(PROTOCOL_VERSION)) return fail('version', 'no version in common')
      const unsigned = unsignedHello(options, nonceC)
      transcript = transcriptHash(bytes, unsigned)
      return { do: 'send', bytes: concatBytes([unsigned, ...signatures(options, unsigned)]) }
    },
  }
}

const unsignedHello = (options: ClientHandshakeOptions, nonceC: Uint8Array): Uint8Array => {
  const { entry, node, sealPub, nonceA } = options
  const body: HelloBody = {
    ...options.facts,
    versions: [...PROTOCOL_VERSIONS],
    minVersion: PROTOCOL_VERSION,
    coordinatorPinned: toBase64Url(options.coordinator.publicKey),
    tlsPin: options.tlsPin,
    enrolment: entry.mode === 'resume' ? entry.enrolment : null,
    wallTime: options.wallTime,
  }
  const tokenId = entry.mode === 'enrol' ? entry.token.id : null
  return encodeHello(
    { mode: entry.mode, nodePub: node.publicKey, sealPub, tokenId, nonceC, nonceA },
    encodeJsonBytes(body),
  )
}

const signatures = (options: ClientHandshakeOptions, unsigned: Uint8Array): Uint8Array[] => {
  const byNode = sign(SIGNATURE_DOMAINS.helloNode, [unsigned], options.node)
  if (options.entry.mode === 'resume') return [byNode]
  return [byNode, sign(SIGNATURE_DOMAINS.helloToken, [unsigned], tokenSigningKey(options.entry.token))]
}

const readReply = (
  options: ClientHandshakeOptions,
  bytes: Uint8Array,
  transcript: Uint8Array,
): ClientHandshakeStep => {
  const verified = readHandshakeReply(bytes, transcript, options.coordinator)
  if (verified.kind === 'bad') {
    return fail(
      verified.fault === 'signature' ? 'coordinator-key-mismatch' : 'malformed',
      `answer: ${verified.reason}`,
    )
  }
  const reply = verified.kind === 'accept' ? verified.accept : verified.refuse
  if (!sameBytes(reply.transcriptHash, transcript)) return fail('malformed', 'answer: transcript')
  if (verified.kind === 'refuse') return { do: 'refused', refuse: verified.refuse }
  const reason = acceptFault(options, verified.accept, sessionIdOf(transcript))
  if (reason !== null) return fail('malformed', `accept: ${reason}`)
  return { do: 'open', accept: verified.accept, sessionId: sessionIdOf(transcript) }
}

/**
 * Validates an ACCEPT reply whose signature is already verified. Returns null if it is valid, or else the
 * problem: a wrong session, an unsupported version, or an enrolment record for another key or host.
 */
const acceptFault = (
  options: ClientHandshakeOptions,
  accept: AcceptMessage,
  sessionId: Uint8Array,
): string | null => {
  if (!sameBytes(accept.sessionId, sessionId)) return 'session'
  if (!PROTOCOL_VERSIONS.includes(accept.version)) return 'version'
  const record = verifyEnrolment(accept.enrolment, options.coordinator)
  if (record === null || record.nodeId !== accept.nodeId) return 'enrolment'
  if (!sameBytes(record.nodePub, options.node.publicKey)) return 'enrolment key'
  const presented = options.entry.mode === 'resume' ? options.entry.enrolment : null
  if (presented === null) return null
  return verifyEnrolment(presented, options.coordinator)?.nodeId === accept.nodeId ? null : 'another node'
}

const sameBytes = (text: string, bytes: Uint8Array): boolean => {
  const decoded = fromBase64Url(text)
  return decoded !== null && equalBytes(decoded, bytes)
}

const fail = (fault: HandshakeFailureReason, reason: string): ClientHandshakeStep => {
  const close = {
    malformed: CLOSE_CODES.malformed,
    version: CLOSE_CODES.version,
    'coordinator-key-mismatch': CLOSE_CODES.badSignature,
  }
  return { do: 'fail', close: close[fault], fault, reason }
}
