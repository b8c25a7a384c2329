import type { EnrolmentRecord, HelloBody, HostAdmissionState, RefuseCode } from '../wire/handshake.ts'

/**
 * A host's HELLO handshake message whose signature has been verified: the host's raw keys, its
 * self-description and its remote address.
 */
export type AuthenticatedHello = {
  nodePub: Uint8Array
  sealPub: Uint8Array
  body: HelloBody
  remoteAddress: string
}

/** A HELLO from a host that also proved possession of a join token. The token has not been consumed yet. */
export type EnrolHello = AuthenticatedHello & { tokenId: string }

/**
 * The HELLO handshake message of a reconnecting host. `claimed` is its enrolment record, or null unless it
 * sent one that this coordinator signed for its key.
 *
 * The record lets a coordinator that was restored from an older backup re-admit a host that it doesn't know.
 * An unknown host without a record is refused as `unknown-node`, never as `revoked`.
 */
export type ResumeHello = AuthenticatedHello & { claimed: EnrolmentRecord | null }

/**
 * The decision to admit or reject a host. `serial` and `enrolledAt` (ms since 1970) go into its enrolment
 * record.
 */
export type AdmissionDecision =
  | { ok: true; nodeId: string; state: HostAdmissionState; serial: number; enrolledAt: number }
  | { ok: false; code: RefuseCode; retryAfterMs: number }

/** Decides which hosts may connect. It is implemented by the code that stores tokens and hosts. */
export type AdmissionPolicy = {
  /**
   * Returns a join token's public key, or null if the id is unknown. Expiry and remaining uses are checked by
   * `enrol`.
   */
  tokenKey: (tokenId: string) => Promise<Uint8Array | null>
  /**
   * Consumes the token and inserts the host in one transaction. A repeat with the same key within 10 minutes
   * returns the same host. The write must be durable when this resolves, because the host is notified
   * immediately afterwards.
   */
  enrol: (greeting: EnrolHello) => Promise<AdmissionDecision>
  /** Recognises a host by its key. */
  resume: (greeting: ResumeHello) => Promise<AdmissionDecision>
}
