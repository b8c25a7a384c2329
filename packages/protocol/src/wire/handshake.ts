import * as z from 'zod'
import { base64UrlOfLength, base64UrlUpTo, tlsPinSchema, sha256HexSchema } from './encoded-schemas.ts'

const nonNegativeInt = z.int().min(0)
const version = z.int().min(1).max(255)
const bootId = z.string().regex(/^[0-9a-f-]{1,64}$/)
const idText = z.string().regex(/^[a-z0-9][a-z0-9-]{0,62}$/)

/**
 * CHALLENGE is the coordinator's first handshake message, and is unsigned. Times are in ms since 1970 on its
 * clock.
 */
export const challengeSchema = z.strictObject({
  nonceC: base64UrlOfLength(32),
  versions: z.array(version).min(1).max(16),
  coordinatorPub: base64UrlOfLength(32),
  bootId,
  serverTime: nonNegativeInt,
})
export type Challenge = z.infer<typeof challengeSchema>

/** An enrolment record permanently binds a key to a host id. `at` is in ms since 1970. */
export const enrolmentRecordSchema = z.strictObject({
  nodeId: idText,
  nodePub: base64UrlOfLength(32),
  serial: nonNegativeInt,
  at: nonNegativeInt,
})
export type EnrolmentRecord = z.infer<typeof enrolmentRecordSchema>

/** An enrolment record as stored and sent: its exact bytes and the coordinator's signature over them. */
export const signedEnrolmentSchema = z.strictObject({
  record: base64UrlUpTo(512),
  signature: base64UrlOfLength(64),
})
export type SignedEnrolment = z.infer<typeof signedEnrolmentSchema>

/**
 * A key rotation record announces the coordinator's signing key and certificate pin. `serial` is the
 * coordinator's start counter (epoch) when it was issued, and the record with the highest one applies.
 */
export const keyRotationRecordSchema = z.strictObject({
  serial: z.int().min(1),
  key: base64UrlOfLength(32),
  pin: tlsPinSchema,
})
export type KeyRotationRecord = z.infer<typeof keyRotationRecordSchema>

/**
 * The coordinator's signed key rotation records, oldest first. They are public, so that a client that pins an
 * older certificate can verify the new one.
 */
export const KeyRotationRecordsSchema = z.strictObject({ succession: z.array(base64UrlUpTo(1_024)).max(64) })

/**
 * Hashes that distinguish machines without revealing their identifiers. A value is null if the host doesn't
 * have it.
 */
const machineIdentitySchema = z.strictObject({
  machineId: sha256HexSchema.nullable(),
  productUuid: sha256HexSchema.nullable(),
  macs: sha256HexSchema.nullable(),
})
export type MachineIdentity = z.infer<typeof machineIdentitySchema>

/** The information about itself that an agent sends in HELLO, besides keys and nonces. */
export const helloFactsSchema = z.strictObject({
  agentVersion: z.string().min(1).max(64),
  bundleSha256: sha256HexSchema.nullable(),
  policyDigest: sha256HexSchema.nullable(),
  bootId,
  bootCount: nonNegativeInt,
  journalHead: z.strictObject({ count: nonNegativeInt, hash: sha256HexSchema.nullable() }),
  maxEpochSeen: nonNegativeInt,
  sealSerial: nonNegativeInt,
  successionSerial: nonNegativeInt,
  machine: machineIdentitySchema,
  hostname: z.string().regex(/^[A-Za-z0-9_.-]{1,253}$/),
  /**
   * The message types that the agent accepts, plus its capability level (see `readCapabilityLevel`). Omitted
   * at level 1.
   */
  takes: z.array(z.string().max(64)).max(64).optional(),
})
export type HelloFacts = z.infer<typeof helloFactsSchema>

/**
 * The JSON body of HELLO: the agent's facts, its protocol versions, the coordinator key that it pins and the
 * certificate that it saw.
 */
export const helloBodySchema = z.strictObject({
  ...helloFactsSchema.shape,
  versions: z.array(version).min(1).max(16),
  minVersion: version,
  coordinatorPinned: base64UrlOfLength(32),
  tlsPin: tlsPinSchema,
  enrolment: signedEnrolmentSchema.nullable(),
  wallTime: nonNegativeInt,
})
export type HelloBody = z.infer<typeof helloBodySchema>

/** A host's admission state. A pending host is connected but receives no orders. */
const hostAdmissionStateSchema = z.enum(['pending', 'active', 'suspended', 'retiring'])
export type HostAdmissionState = z.infer<typeof hostAdmissionStateSchema>

/** Body of ACCEPT, signed by the coordinator together with the transcript. */
export const acceptSchema = z.strictObject({
  sessionId: base64UrlOfLength(32),
  nodeId: idText,
  state: hostAdmissionStateSchema,
  enrolment: signedEnrolmentSchema,
  endpoints: z
    .array(
      z
        .string()
        .max(256)
        .regex(/^https:\/\/[^\s/?#@]+$/),
    )
    .max(16),
  version,
  epoch: nonNegativeInt,
  limits: z.strictObject({
    heartbeatMs: nonNegativeInt,
    deadMs: nonNegativeInt,
    controlBody: nonNegativeInt,
    inventoryEveryMs: nonNegativeInt,
    /** Allows `factsAgeMs` in heartbeats. */
    confirmsFacts: z.literal(true).exactOptional(),
  }),
  /**
   * The digests of the stored `facts` and of each inventory section, if they are from the host's current
   * boot.
   */
  digests: z.record(idText, base64UrlOfLength(32)).exactOptional(),
  serverTime: nonNegativeInt,
  succession: z.array(base64UrlUpTo(1_024)).max(64),
  transcriptHash: base64UrlOfLength(32),
})
export type AcceptMessage = z.infer<typeof acceptSchema>

/** The reason for a signed REFUSE. Only `revoked` is permanent for the host's key. */
const refuseCodeSchema = z.enum([
  'token-refused',
  'unknown-node',
  'revoked',
  'suspended',
  'tls-intercepted',
  'version',
  'busy',
])
export type RefuseCode = z.infer<typeof refuseCodeSchema>

/** The body of REFUSE. It is signed like ACCEPT, so that an attacker can't tell an agent to stop trying. */
export const refuseSchema = z.strictObject({
  code: refuseCodeSchema,
  retryAfterMs: nonNegativeInt,
  transcriptHash: base64UrlOfLength(32),
})
export type RefuseMessage = z.infer<typeof refuseSchema>
