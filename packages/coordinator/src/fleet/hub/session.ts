import {
  ackBodySchema,
  byeBodySchema,
  CLOSE_CODES,
  type CloseCode,
  createTokenBucket,
  WIRE_LIMITS,
} from '@drover/protocol/wire'
import {
  type AdmittedHost,
  createFrameChannel,
  type FrameContent,
  type JsonResult,
  parseJsonBytesAs,
  type SigningKey,
} from '@drover/protocol/node'
import { WebSocket } from 'ws'
import { createFrameQueue } from './frame-queue.ts'
import { createFrameWriter } from './outgoing.ts'
import { bodyLimitOf, type HubLimits } from './policy.ts'
import type { Batcher } from './batcher.ts'
import type { HubDecoder, HubEvents, HubHandler, HubMessageSchemas, HubSession } from './types.ts'
import { mayReceive } from './agent-floor.ts'

/** The rate limits of one host's session. Times are in ms on a monotonic clock. */
type HostRateLimits = {
  takeFrame: (now: number) => boolean
  /** Decides whether to accept a message, drop it (logs only), or close the session. */
  takeMessage: (t: string, bytes: number, now: number) => 'take' | 'drop' | 'close'
  /**
   * Records a message sent to the host. If it requests an inventory, the reply doesn't count against the rate
   * limit.
   */
  noteSent: (t: string, now: number) => void
  droppedLogs: () => number
}

const createHostRateLimits = (policy: HubLimits): HostRateLimits => {
  const frames = createTokenBucket(policy.perNode.frames)
  const logBytes = createTokenBucket(policy.perNode.logBytes)
  const inventory = createTokenBucket(policy.perNode.inventory)
  let dropped = 0
  return {
    takeFrame: (now) => frames.take(now),
    takeMessage: (t, bytes, now) => {
      const kind = policy.classes[t] ?? 'control'
      if (kind === 'inventory') return inventory.take(now) ? 'take' : 'close'
      if (kind !== 'log' || logBytes.take(now, bytes)) return 'take'
      dropped += 1
      return 'drop'
    },
    noteSent: (t, now) => {
      if (policy.inventoryRequestTypes.has(t)) inventory.refund(now)
    },
    droppedLogs: () => dropped,
  }
}

/** A queue that runs a session's message handlers one at a time, in order of arrival. */
type SessionInbox = { add: (work: () => Promise<void>) => void }

/** Reading from the socket pauses when the queue reaches `PAUSE_AT` entries, and resumes at `RESUME_AT`. */
const PAUSE_AT = 64
const RESUME_AT = 16

/**
 * Creates an inbox. `flow` applies backpressure to the socket. `onFailure` is called for the first handler
 * that rejects, after which nothing else runs.
 */
const createSessionInbox = (
  flow: { pause: () => void; resume: () => void },
  onFailure: (error: unknown) => void,
): SessionInbox => {
  let tail = Promise.resolve()
  let waiting = 0
  let hasFailed = false
  const run = async (work: () => Promise<void>): Promise<void> => {
    if (!hasFailed) await work()
    waiting -= 1
    if (waiting === RESUME_AT) flow.resume()
  }
  return {
    add: (work) => {
      waiting += 1
      if (waiting === PAUSE_AT) flow.pause()
      tail = tail
        .then(async () => run(work))
        .catch((error: unknown) => {
          hasFailed = true
          onFailure(error)
        })
    },
  }
}

/**
 * Collects the IDs of durably stored messages and acknowledges them in batches at the end of the event loop
 * iteration.
 */
type AckBatcher = {
  add: (id: string) => void
  /** Adds an ID without scheduling a batch, unless the ID fills the batch. */
  addLazily: (id: string) => void
}

/** Creates a batcher of message acknowledgements. `flush` receives 1 to 256 IDs per call. */
export const createAckBatcher = (flush: (ids: string[]) => void): AckBatcher => {
  let pending: string[] = []
  let isScheduled = false
  const flushAll = (): void => {
    isScheduled = false
    while (pending.length > 0) {
      const batch = pending.slice(0, WIRE_LIMITS.idsPerAck)
      pending = pending.slice(batch.length)
      flush(batch)
    }
  }
  const add = (id: string): void => {
    if (!isScheduled) setImmediate(flushAll)
    isScheduled = true
    pending.push(id)
  }
  return {
    add,
    addLazily: (id) => (pending.length + 1 < WIRE_LIMITS.idsPerAck ? void pending.push(id) : add(id)),
  }
}

/**
 * The dependencies of a session. `onFirstFrame` is called once, when the host's first valid frame proves that
 * it completed the handshake.
 */
export type SessionContext = {
  key: SigningKey
  messages: HubMessageSchemas
  handlers: Readonly<Record<string, HubHandler<never>>>
  decoders: Readonly<Partial<Record<string, HubDecoder<unknown>>>>
  policy: HubLimits
  batcher: Batcher
  events: HubEvents
  monotonic: () => number
  onFirstFrame: (session: OpenSession) => void
}

/** A session, plus the callbacks through which the hub passes it socket events. */
export type OpenSession = {
  readonly session: HubSession
  readonly receive: (data: Buffer) => void
  /** Processes the frames still waiting for a batch, after the socket has closed. */
  readonly finish: () => void
  readonly ping: () => void
  /** Closes the session if nothing has been received for too long. */
  readonly checkAlive: (now: number) => void
}

type SessionState = {
  socket: WebSocket
  session: HubSession
  context: SessionContext
  rates: HostRateLimits
  inbox: ReturnType<typeof createSessionInbox>
  acks: ReturnType<typeof createAckBatcher>
}

/** Creates the session of a host admitted on this socket. It counts as open from its first frame. */
export const createSession = (
  socket: WebSocket,
  from: { admitted: AdmittedHost; address: string },
  context: SessionContext,
): OpenSession => {
  const { admitted, address } = from
  const { sessionId, nodeKey, nodeId, state, sealPub, hello } = admitted
  const channel = createFrameChannel({ sends: 'c2a', sessionId, key: context.key, peer: nodeKey })
  const outgoing = createFrameWriter(socket, channel, context.policy.sendQueueBytes)
  const rates = createHostRateLimits(context.policy)
  let isClosed = false
  const close = (code: CloseCode | 1000 | 1001): void => {
    isClosed = true
    socket.close(code)
  }
  let lastSentAt = context.monotonic()
  let lastReceivedAt = lastSentAt
  const send: HubSession['send'] = (t, body, options) => {
    if (!mayReceive(admitted, options?.step)) return Promise.reject(new Error('the Drover agent is too old'))
    lastSentAt = context.monotonic()
    rates.noteSent(t, lastSentAt)
    return outgoing.send(t, body, options)
  }
  const session: HubSession = {
    nodeId,
    state,
    address,
    sealPub,
    hello,
    droppedLogs: rates.droppedLogs,
    idleMs: () => context.monotonic() - lastReceivedAt,
    send,
    close,
  }
  const acks = createAckBatcher(outgoing.acknowledge)
  const flow = { pause: () => socket.pause(), resume: () => socket.resume() }
  const inbox = createSessionInbox(flow, () => close(CLOSE_CODES.internal))
  const isIdle = (): boolean => context.monotonic() - lastSentAt > context.policy.times.idle
  const current: SessionState = { socket, session, context, rates, inbox, acks }
  let isOpen = false
  const processFrame = (data: Buffer, at: number): void => {
    if (isClosed) return
    const result = channel.open(data)
    if (!result.ok) return close(result.close)
    lastReceivedAt = context.monotonic()
    if (!isOpen) {
      isOpen = true
      context.onFirstFrame(open)
    }
    const fault = dispatchFrame(current, result.frame, at)
    if (fault !== null) close(fault)
  }
  const frameQueue = createFrameQueue({
    batcher: context.batcher,
    monotonic: context.monotonic,
    isIdle,
    onFrame: processFrame,
  })
  const open: OpenSession = {
    session,
    receive: frameQueue.add,
    finish: frameQueue.flush,
    ping: () => {
      if (!rates.takeFrame(context.monotonic())) close(CLOSE_CODES.rate)
    },
    checkAlive: (now) => {
      if (now - lastReceivedAt > context.policy.times.dead) close(CLOSE_CODES.timeout)
    },
  }
  return open
}

/** Handles one verified frame that arrived at time `at`. Returns the code to close the session with, or null. */
const dispatchFrame = (current: SessionState, frame: FrameContent, at: number): CloseCode | 1000 | null => {
  if (!current.rates.takeFrame(current.context.monotonic())) return CLOSE_CODES.rate
  if (frame.kind === 'data') return dispatchData(current, frame, at)
  if (frame.kind === 'bye')
    return parseJsonBytesAs(byeBodySchema, frame.body).ok ? 1000 : CLOSE_CODES.malformed
  const ack = parseJsonBytesAs(ackBodySchema, frame.body)
  if (!ack.ok) return CLOSE_CODES.malformed
  current.context.events.onAck?.(current.session, ack.value.ids)
  return null
}

const dispatchData = (current: SessionState, frame: FrameContent, at: number): CloseCode | null => {
  const { context, session, inbox, acks } = current
  const { t, id } = frame.header
  const schema = Object.hasOwn(context.messages, t) ? context.messages[t] : undefined
  const handler = Object.hasOwn(context.handlers, t) ? context.handlers[t] : undefined
  if (schema === undefined || handler === undefined) return CLOSE_CODES.malformed
  if (frame.body.length > bodyLimitOf(context.policy, t)) return CLOSE_CODES.tooLarge
  const rate = current.rates.takeMessage(t, frame.body.length, context.monotonic())
  if (rate === 'close') return CLOSE_CODES.rate
  const body = decodeBody(current, schema, frame)
  if (!body.ok) return CLOSE_CODES.malformed
  if (rate === 'drop') acks.add(id)
  else
    inbox.add(async () => {
      try {
        await handler(session, body.value as never, { id, waitedMs: context.monotonic() - at })
      } catch (error) {
        context.events.onHandlerError?.(session, t, error)
        throw error
      }
      acknowledge(current, t, id)
    })
  return null
}

const decodeBody = (
  { context, session }: SessionState,
  schema: HubMessageSchemas[string],
  { header, body }: FrameContent,
): JsonResult<unknown> => context.decoders[header.t]?.(session, body) ?? parseJsonBytesAs(schema, body)

const acknowledge = ({ socket, context, acks }: SessionState, t: string, id: string): void => {
  if (socket.readyState !== WebSocket.OPEN) return
  if (context.policy.lazyAckTypes.has(t)) acks.addLazily(id)
  else acks.add(id)
}
