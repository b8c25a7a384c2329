import type { ProxySettings } from '@drover/protocol'
import type {
  AcceptMessage,
  HelloFacts,
  HostAdmissionState,
  RefuseCode,
  SignedEnrolment,
  TakeoverInfo,
} from '@drover/protocol/wire'
import type { HandshakeCredentials, LanAddresses, SigningKey, VerifyKey } from '@drover/protocol/node'
import type * as z from 'zod'

/**
 * The coordinator's URLs, TLS pin (`sha256//…`) and signing key, from the join command or a later signed
 * update. `proxies` returns this host's current proxies; without it no proxy is used.
 */
export type LinkCoordinator = {
  urls: readonly string[]
  readonly pin: string
  readonly key: VerifyKey
  proxies?: () => ProxySettings
  /** If omitted, the host never searches its own network for the coordinator. */
  lanAddresses?: () => LanAddresses
  /**
   * Applies the coordinator's signed list of key changes and returns true if `pin` changed. If omitted, the
   * pin never changes.
   */
  applySuccession?: (succession: readonly string[]) => boolean
}

/**
 * The host's own keys: `node` signs its messages, and the coordinator encrypts secrets for it with `sealPub`
 * (a raw X25519 public key).
 */
export type LinkKeys = { node: SigningKey; sealPub: Uint8Array }

/** The parts of an ACCEPT message that the agent persists. */
export type AcceptedEnrolment = {
  nodeId: string
  state: HostAdmissionState
  enrolment: SignedEnrolment
  endpoints: readonly string[]
  epoch: number
}

/** The connection state that is persisted on disk. */
export type LinkStore = {
  /**
   * Returns the credentials for the handshake: the enrolment record if the host ever enrolled, otherwise the
   * join token, otherwise null. A failed session doesn't change them.
   */
  entry: () => Promise<HandshakeCredentials | null>
  /** The coordinator's URLs, from the last ACCEPT message that listed any. Empty before the first. */
  endpoints: () => Promise<readonly string[]>
  /**
   * Persists an ACCEPT. The write must be durable on resolve, because the coordinator then counts the session
   * as open.
   */
  accepted: (accepted: AcceptedEnrolment) => Promise<void>
  /** If omitted, the host only tries the addresses from ACCEPT and the join command. */
  takeover?: TakeoverStore
}

/** The persisted state with which a host follows a recovered coordinator. */
export type TakeoverStore = {
  /** The highest epoch that the host has accepted, or 0 before it enrols. */
  readonly epoch: () => number
  /**
   * `url` is the address that worked last, or that an operator has set. `lanInterface` is set if that address
   * was on one of this host's own networks.
   */
  readonly read: () => Partial<TakeoverInfo> & {
    readonly url?: string
    readonly lanInterface?: string | undefined
  }
  /** Stores the given fields durably. It never throws: the session matters more. */
  readonly update: (fields: ReturnType<TakeoverStore['read']>) => void
}

/** Supplies the host's reports: once in HELLO, and every 15 s in a heartbeat. */
export type LinkReportSources = {
  hello: () => Promise<HelloFacts>
  heartbeat: () => { t: string; body: object }
}

/** Maps each message type to the schema of its body. */
export type LinkMessageSchemas = Readonly<Record<string, z.ZodType>>

/** A verified and validated message; `re` is the id of the message that it answers. */
export type LinkMessage = { t: string; id: string; re: string | undefined; body: unknown }

/** Why the agent isn't connected. Only `refused` comes from a message signed by the coordinator. */
export type DisconnectCause =
  | { code: 'not-enrolled' }
  | { code: 'refused'; refuse: RefuseCode }
  | {
      code:
        | 'unreachable'
        | 'pin-mismatch'
        | 'coordinator-key-mismatch'
        | 'version'
        | 'malformed'
        | 'timeout'
        | 'superseded'
      detail: string
    }
  | { code: 'ended'; close: number; detail: string }

/** The state of the connection. */
export type LinkState =
  | { kind: 'connecting'; url: string }
  | {
      kind: 'open'
      url: string
      nodeId: string
      state: HostAdmissionState
      epoch: number
      digests?: AcceptMessage['digests']
    }
  | { kind: 'waiting'; cause: DisconnectCause; retryInMs: number }
  | { kind: 'closed' }

/** Timeouts and intervals in milliseconds. The defaults come from the protocol. */
export type LinkTimeouts = {
  connect: number
  challenge: number
  accept: number
  heartbeat: number
  /** A heartbeat without an answer for this long makes the host try the standbys. */
  overdue: number
  dead: number
  /** A session that lasts this long resets the backoff. */
  stable: number
  /** The longest pause between two searches for a recovered coordinator. */
  search: number
  /** Overrides the delay before a reconnect. For tests. */
  retry: ((usualMs: number) => number) | null
}

export type LinkOptions = {
  coordinator: LinkCoordinator
  keys: LinkKeys
  store: LinkStore
  reports: LinkReportSources
  messages: LinkMessageSchemas
  /**
   * Handles a message. Must resolve only once the message is safely handled (journaled), because it is then
   * acknowledged.
   */
  onMessage: (message: LinkMessage) => Promise<void>
  onState: (state: LinkState) => void
  times?: Partial<LinkTimeouts>
}

/**
 * `id` sets the message id (used by the outbox), `re` names the message being answered, and `ack` waits for
 * the acknowledgement.
 */
export type SendOptions = { id?: string; re?: string; ack?: boolean }

/** A connection to the coordinator that reconnects automatically until it is closed. */
export type Link = {
  /**
   * Sends a message. Resolves once it is written or, with `ack`, once the coordinator has stored it. Rejects
   * with `LinkClosed` otherwise.
   */
  send: (t: string, body: unknown, options?: SendOptions) => Promise<void>
  /**
   * The interval at which the coordinator wants unchanged facts confirmed. Null if it only takes full
   * reports.
   */
  confirmEveryMs: () => number | null
  /** Sends the next heartbeat now, with these fields added. */
  heartbeat: (fields: object) => Promise<void>
  /**
   * The coordinator's time in Unix ms, extrapolated from the last ACCEPT with a monotonic clock. Null before
   * the first ACCEPT.
   */
  serverNow: () => number | null
  /** Sends BYE and stops reconnecting. */
  close: () => Promise<void>
}

/**
 * Thrown if there is no session, or it ended before the message was acknowledged. The outbox should resend
 * the message.
 */
export class LinkClosed extends Error {
  override readonly name = 'LinkClosed'
}
