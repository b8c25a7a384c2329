import { CLOSE_CODES, type CloseCode, PROTOCOL_VERSIONS } from '../wire/limits.ts'
import { SIGNATURE_DOMAINS } from '../wire/domains.ts'
import {
  type AcceptMessage,
  type HelloBody,
  helloBodySchema,
  type HostAdmissionState,
  type RefuseCode,
} from '../wire/handshake.ts'
import { encodeAccept, encodeChallenge, encodeRefuse } from './handshake-replies.ts'
import { equalBytes, toBase64Url } from './bytes.ts'
import type { AdmissionDecision, AdmissionPolicy } from './admission.ts'
import { signEnrolment, verifyEnrolment } from './enrolment.ts'
import { parseHandshakeHello, sessionIdOf, transcriptHash, type UnverifiedHello } from './hello-bytes.ts'
import { parseJsonBytesAs } from './json-bytes.ts'
import { validateEncryptionKey } from './points.ts'
import { type SigningKey, toVerifyKey, verify, type VerifyKey } from './sign.ts'

/**
 * The coordinator's identity towards agents: its key, its TLS pins, and whether a proxy terminates TLS in
 * front of it.
 */
export type CoordinatorHandshakeIdentity = {
  key: SigningKey
  tlsPins: readonly string[]
  behindProxy: boolean
}

/**
 * The session parameters that the coordinator sends to every agent in its ACCEPT reply. `serverTime` and
 * `epoch` (the coordinator's start counter) are read when the reply is built.
 */
export type SessionOffer = Pick<AcceptMessage, 'endpoints' | 'epoch' | 'limits' | 'serverTime' | 'digests'>

/**
 * The inputs of the coordinator's side of a handshake. `budget` is a rate limiter, called once before
 * signatures are checked. If it returns false, the connection is closed with code 4429.
 */
export type ServerHandshakeOptions = {
  identity: CoordinatorHandshakeIdentity
  bootId: string
  nonceC: Uint8Array
  remoteAddress: string
  offer: (host?: Pick<AdmittedHost, 'nodeId' | 'hello'>) => SessionOffer
  budget: () => boolean
  decide: AdmissionPolicy
}

/** A host that passed the handshake. Its session opens only once its first frame has been verified. */
export type AdmittedHost = {
  nodeId: string
  state: HostAdmissionState
  nodeKey: VerifyKey
  sealPub: Uint8Array
  sessionId: Uint8Array
  hello: HelloBody
}

/** The coordinator's next action after HELLO: send a signed reply, or close without replying. */
export type ServerHandshakeStep =
  | { do: 'accept'; bytes: Uint8Array; admitted: AdmittedHost }
  | { do: 'refuse'; bytes: Uint8Array; code: RefuseCode; close: CloseCode }
  | { do: 'close'; close: CloseCode; reason: string }

/** The coordinator's side of the handshake. Send `challenge`, then pass the single reply to `hello`. */
export type ServerHandshake = {
  challenge: Uint8Array
  hello: (bytes: Uint8Array) => Promise<ServerHandshakeStep>
}

/**
 * Creates the server handshake for one connection. Cheap checks run first, and no JSON is parsed until the
 * host's signature is verified.
 */
export const createServerHandshake = (options: ServerHandshakeOptions): ServerHandshake => {
  const { identity, bootId, nonceC } = options
  const challenge = encodeChallenge({
    nonceC: toBase64Url(nonceC),
    versions: [...PROTOCOL_VERSIONS],
    coordinatorPub: toBase64Url(identity.key.publicKey),
    bootId,
    serverTime: options.offer().serverTime,
  })
  return {
    challenge,
    hello: async (bytes) => {
      const proved = verifyHello(options, bytes)
      if (proved.do === 'close') return proved
      const reply: Reply = { options, transcript: transcriptHash(challenge, proved.hello.unsigned) }
      const early = refusalBeforeDecision(identity, proved.body)
      if (early !== null) return refuse(reply, early)
      const decision = await decideOn(options, proved)
      return decision.ok ? accept(reply, proved, decision) : refuse(reply, decision)
    },
  }
}

type VerifiedHello = { do: 'go'; hello: UnverifiedHello; nodeKey: VerifyKey; body: HelloBody }
type CloseAction = { do: 'close'; close: CloseCode; reason: string }
type Reply = { options: ServerHandshakeOptions; transcript: Uint8Array }
type Refusal = { code: RefuseCode; retryAfterMs: number }

const closeAction = (close: CloseCode, reason: string): CloseAction => ({ do: 'close', close, reason })

/**
 * Verifies a host's HELLO message: its size, version and echoed nonce, the rate limit, and its keys,
 * signature and body, in that order.
 */
const verifyHello = (options: ServerHandshakeOptions, bytes: Uint8Array): VerifiedHello | CloseAction => {
  const split = parseHandshakeHello(bytes)
  if (!split.ok) return closeAction(split.close, 'hello')
  const { hello } = split
  if (!equalBytes(hello.nonceC, options.nonceC)) return closeAction(CLOSE_CODES.badSignature, 'nonce')
  if (!options.budget()) return closeAction(CLOSE_CODES.rate, 'signature budget')
  const nodeKey = toVerifyKey(hello.nodePub)
  if (nodeKey === null || validateEncryptionKey(hello.sealPub) !== null)
    return closeAction(CLOSE_CODES.refused, 'key')
  if (
    !verify(SIGNATURE_DOMAINS.helloNode, [hello.unsigned], { signature: hello.nodeSignature, key: nodeKey })
  ) {
    return closeAction(CLOSE_CODES.badSignature, 'signature')
  }
  const body = parseJsonBytesAs(helloBodySchema, hello.body)
  if (!body.ok) return closeAction(CLOSE_CODES.malformed, `hello: ${body.reason}`)
  if (body.value.coordinatorPinned !== toBase64Url(options.identity.key.publicKey)) {
    return closeAction(CLOSE_CODES.refused, 'agent of another coordinator')
  }
  return { do: 'go', hello, nodeKey, body: body.value }
}

const refusalBeforeDecision = (identity: CoordinatorHandshakeIdentity, body: HelloBody): Refusal | null => {
  if (chosenVersion(body) === null) return { code: 'version', retryAfterMs: 60_000 }
  if (identity.behindProxy || identity.tlsPins.includes(body.tlsPin)) return null
  return { code: 'tls-intercepted', retryAfterMs: 60_000 }
}

const chosenVersion = (body: HelloBody): number | null =>
  PROTOCOL_VERSIONS.find((version) => version >= body.minVersion && body.versions.includes(version)) ?? null

const TOKEN_REFUSED: AdmissionDecision = { ok: false, code: 'token-refused', retryAfterMs: 60_000 }

const decideOn = async (
  options: ServerHandshakeOptions,
  proved: VerifiedHello,
): Promise<AdmissionDecision> => {
  const { hello, body } = proved
  const greeting = {
    nodePub: hello.nodePub,
    sealPub: hello.sealPub,
    body,
    remoteAddress: options.remoteAddress,
  }
  if (hello.tokenId === null)
    return options.decide.resume({
      ...greeting,
      // Only an unknown host needs its record verified.
      get claimed() {
        return claimedRecord(options, proved)
      },
    })
  const known = await options.decide.tokenKey(hello.tokenId)
  // For an unknown token id, the signature is still checked, against the coordinator's own key, so that
  // timing doesn't reveal which ids exist.
  const key = toVerifyKey(known ?? options.identity.key.publicKey)
  const signature = hello.tokenSignature ?? new Uint8Array()
  const isValid = key !== null && verify(SIGNATURE_DOMAINS.helloToken, [hello.unsigned], { signature, key })
  return known !== null && isValid
    ? options.decide.enrol({ ...greeting, tokenId: hello.tokenId })
    : TOKEN_REFUSED
}

const claimedRecord = (
  options: ServerHandshakeOptions,
  proved: VerifiedHello,
): ReturnType<typeof verifyEnrolment> => {
  if (proved.body.enrolment === null) return null
  const record = verifyEnrolment(proved.body.enrolment, options.identity.key)
  return record?.nodePub === toBase64Url(proved.hello.nodePub) ? record : null
}

const accept = (
  reply: Reply,
  proved: VerifiedHello,
  decision: AdmissionDecision & { ok: true },
): ServerHandshakeStep => {
  const { options, transcript } = reply
  const { nodeId, state, serial, enrolledAt } = decision
  const { key } = options.identity
  const sessionId = sessionIdOf(transcript)
  const nodePub = toBase64Url(proved.hello.nodePub)
  const message: AcceptMessage = {
    ...options.offer({ nodeId, hello: proved.body }),
    sessionId: toBase64Url(sessionId),
    nodeId,
    state,
    enrolment: signEnrolment({ nodeId, nodePub, serial, at: enrolledAt }, key),
    version: chosenVersion(proved.body) ?? 0,
    succession: [],
    transcriptHash: toBase64Url(transcript),
  }
  const { nodeKey, body: hello } = proved
  const { sealPub } = proved.hello
  const admitted: AdmittedHost = { nodeId, state, nodeKey, sealPub, sessionId, hello }
  return { do: 'accept', bytes: encodeAccept(message, transcript, key), admitted }
}

const refuse = (reply: Reply, refusal: Refusal): ServerHandshakeStep => {
  const { code, retryAfterMs } = refusal
  const { key } = reply.options.identity
  const bytes = encodeRefuse(
    { code, retryAfterMs, transcriptHash: toBase64Url(reply.transcript) },
    reply.transcript,
    key,
  )
  return { do: 'refuse', bytes, code, close: code === 'version' ? CLOSE_CODES.version : CLOSE_CODES.refused }
}
