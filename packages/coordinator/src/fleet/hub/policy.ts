import {
  MESSAGE_BODY_LIMITS,
  SESSION_TIMEOUTS_MS,
  type MessageLimitCategory,
  type TokenBucketRate,
} from '@drover/protocol/wire'

/**
 * Limits that stop a single host, address or unauthenticated peer from exhausting the coordinator. Times are
 * in ms.
 */
export type HubLimits = {
  times: {
    hello: number
    firstFrame: number
    dead: number
    heartbeat: number
    close: number
    check: number
    idle: number
    batch: number
  }
  sockets: { perUnknownAddress: number; perKnownAddress: number; all: number }
  signatures: { perAddress: TokenBucketRate; all: TokenBucketRate }
  perNode: { frames: TokenBucketRate; logBytes: TokenBucketRate; inventory: TokenBucketRate }
  sendQueueBytes: number
  maxSessions: number
  /** The category of each message type, which sets its size and rate limits. Unlisted types are `control`. */
  classes: Readonly<Partial<Record<string, MessageLimitCategory>>>
  /**
   * Message types that request one inventory from a host. The reply doesn't count against the host's
   * inventory rate limit.
   */
  inventoryRequestTypes: ReadonlySet<string>
  /**
   * Message types whose acknowledgement no host waits for. These acknowledgements are sent with the next
   * regular acknowledgement, such as a heartbeat's, which saves a signature and a write.
   */
  lazyAckTypes: ReadonlySet<string>
  /**
   * Returns true if enrolled hosts are known to use the address. Addresses with an open session always count
   * as known.
   */
  isKnownAddress: (key: string) => boolean
}

/** The default limits. Each may be lowered. */
export const DEFAULT_HUB_LIMITS: HubLimits = {
  times: {
    hello: SESSION_TIMEOUTS_MS.hello,
    firstFrame: SESSION_TIMEOUTS_MS.firstFrame,
    dead: SESSION_TIMEOUTS_MS.dead,
    heartbeat: SESSION_TIMEOUTS_MS.heartbeat,
    close: 5_000,
    check: 1_000,
    // A host that hasn't been sent a message for this long is idle, and its frames are processed in batches.
    idle: 60_000,
    batch: 1_000,
  },
  sockets: { perUnknownAddress: 8, perKnownAddress: 512, all: 1_024 },
  signatures: { perAddress: { perSecond: 20, burst: 40 }, all: { perSecond: 300, burst: 300 } },
  perNode: {
    frames: { perSecond: 50, burst: 200 },
    logBytes: { perSecond: 262_144, burst: 2_097_152 },
    inventory: { perSecond: 0.1, burst: 30 },
  },
  sendQueueBytes: 4_194_304,
  maxSessions: 16_384,
  classes: {},
  inventoryRequestTypes: new Set(),
  lazyAckTypes: new Set(),
  isKnownAddress: () => false,
}

/** Returns the maximum body size of a message type, in bytes. */
export const bodyLimitOf = (policy: HubLimits, type: string): number =>
  MESSAGE_BODY_LIMITS[policy.classes[type] ?? 'control']

/**
 * Settings for the HTTPS server that hosts the hub, with times in ms. Node's own parser rejects slow or
 * oversized headers.
 */
export const HTTP_SERVER_LIMITS = {
  headersTimeout: 5_000,
  requestTimeout: 15_000,
  connectionsCheckingInterval: 1_000,
  keepAliveTimeout: 10_000,
  maxHeaderSize: 8_192,
} as const

/**
 * Upgrade requests with this many headers or more are rejected, because the HTTP parser may have dropped
 * further headers that then couldn't be checked.
 */
export const MAX_HEADERS = 64
