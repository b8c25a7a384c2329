import type { CloseCode, HelloBody, HostAdmissionState, RefuseCode } from '@drover/protocol/wire'
import type {
  AdmissionPolicy,
  CoordinatorHandshakeIdentity,
  JsonResult,
  SessionOffer,
} from '@drover/protocol/node'
import type * as z from 'zod'
import type { HubLimits } from './policy.ts'

/** Maps each message type to the schema of its body. */
export type HubMessageSchemas = Readonly<Record<string, z.ZodType>>

/** An open session with one host. Always take the host's ID from here, never from a message body. */
export type HubSession = {
  readonly nodeId: string
  readonly state: HostAdmissionState
  readonly address: string
  /** The raw X25519 key that secrets for the host are encrypted to. */
  readonly sealPub: Uint8Array
  /** The HELLO body that the host sent when it connected. */
  readonly hello: HelloBody
  /** The number of log messages dropped by the rate limit. */
  readonly droppedLogs: () => number
  /** The time since the host's last frame. A dead host's session stays open until it times out. */
  readonly idleMs: () => number
  /**
   * Sends a message and resolves once it is written. Rejects if the session is closed, or its Drover agent is
   * below the floor and `step`, the kind of an order, doesn't update it.
   */
  readonly send: (
    t: string,
    body: unknown,
    options?: { id?: string; re?: string; step?: string },
  ) => Promise<void>
  /** Closes the session with the given code. */
  readonly close: (code: CloseCode | 1000 | 1001) => void
}

/** A message's metadata: its ID, and the time since its frame arrived. */
export type MessageArrival = { readonly id: string; readonly waitedMs: number }

/** Handles a message and resolves once its effect is durable. Only then is the message acknowledged. */
export type HubHandler<Body> = (session: HubSession, body: Body, arrival: MessageArrival) => Promise<void>

/** Parses and validates a message's body, with the same result as its schema. */
export type HubDecoder<Body> = (session: HubSession, bytes: Uint8Array) => JsonResult<Body>

export type HubHandlers<M extends HubMessageSchemas> = { readonly [T in keyof M]: HubHandler<z.infer<M[T]>> }

/**
 * Two live connections with the same key: a cloned host, or one that reconnected before its old connection
 * timed out.
 */
export type DuplicateSession = { older: HubSession; newer: HubSession }

/**
 * A connection that was rejected or closed before a session opened. `code` is set if a signed refusal was
 * sent.
 */
export type RejectedConnection = { address: string; close: number; reason: string; code: RefuseCode | null }

/** Callbacks for hub events. None of them may throw. */
export type HubEvents = {
  onOpen?: (session: HubSession) => void
  onClose?: (session: HubSession, code: number) => void
  /** Called before the hub closes all sessions. */
  onStop?: () => void
  onDuplicate?: (duplicate: DuplicateSession) => void
  onAck?: (session: HubSession, ids: readonly string[]) => void
  onRejected?: (turnedAway: RejectedConnection) => void
  onHandlerError?: (session: HubSession, t: string, error: unknown) => void
}

/** Options for `createHub`. `monotonic` is a clock in ms that never jumps. */
export type HubOptions<M extends HubMessageSchemas> = {
  identity: CoordinatorHandshakeIdentity & { bootId: string }
  monotonic: () => number
  /** Who is admitted, and what they are offered. */
  handshake: {
    decide: AdmissionPolicy
    offer: (host?: Pick<HubSession, 'nodeId' | 'hello'>) => Omit<SessionOffer, 'limits'>
  }
  messages: M
  handlers: HubHandlers<M>
  /** Faster replacements for the schemas of some messages. */
  decoders?: { readonly [T in keyof M]?: HubDecoder<z.infer<M[T]>> }
  policy?: Partial<HubLimits>
  events?: HubEvents
}
