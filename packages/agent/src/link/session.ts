import { randomUUID } from 'node:crypto'
import {
  type AcceptMessage,
  ackBodySchema,
  byeBodySchema,
  CLOSE_CODES,
  createTokenBucket,
  SESSION_TIMEOUTS_MS,
  type TokenBucketRate,
} from '@drover/protocol/wire'
import {
  createFrameChannel,
  encodeJsonBytes,
  type FrameChannel,
  type FrameContent,
  parseJsonBytesAs,
} from '@drover/protocol/node'
import { WebSocket } from 'ws'
import { type HandshakeResult, rawDataToBytes } from './handshake.ts'
import { LinkClosed, type LinkOptions, type LinkTimeouts, type SendOptions } from './types.ts'

/** Runs writes in order, within the coordinator's per-host rate limit. */
type WriteLimiter = { add: (write: () => void, dropped: () => void) => void; stop: () => void }

/** A little below the coordinator's rate limit, so that sending a backlog doesn't get the agent disconnected. */
const WRITE_RATE: TokenBucketRate = { perSecond: 40, burst: 120 }

/**
 * Creates a write limiter; `monotonic` returns milliseconds. Once it is stopped, both queued and later writes
 * are dropped.
 */
export const createWriteLimiter = (monotonic: () => number): WriteLimiter => {
  const bucket = createTokenBucket(WRITE_RATE)
  const waiting: { write: () => void; dropped: () => void }[] = []
  let isStopped = false
  let timer: NodeJS.Timeout | undefined
  const drain = (): void => {
    timer = undefined
    while (waiting.length > 0 && bucket.take(monotonic())) waiting.shift()?.write()
    if (waiting.length > 0) timer = setTimeout(drain, 1000 / WRITE_RATE.perSecond)
  }
  return {
    add: (write, dropped) => {
      if (isStopped) return dropped()
      waiting.push({ write, dropped })
      if (timer === undefined) drain()
    },
    stop: () => {
      isStopped = true
      clearTimeout(timer)
      for (const { dropped } of waiting.splice(0)) dropped()
    },
  }
}

type SessionTimes = Pick<LinkTimeouts, 'heartbeat' | 'dead'>

/**
 * A coordinator with many hosts asks for fewer heartbeats. Its acknowledgements then become rarer too, so the
 * session timeout grows with the heartbeat interval. Neither value more than doubles, whatever the
 * coordinator asks for.
 */
export const sessionTimesOf = (
  { heartbeat, dead }: SessionTimes,
  { heartbeatMs }: Pick<AcceptMessage['limits'], 'heartbeatMs'>,
): SessionTimes => {
  const factor = Math.min(2, Math.max(1, heartbeatMs / SESSION_TIMEOUTS_MS.heartbeat))
  return { heartbeat: heartbeat * factor, dead: dead * factor }
}

/** An open session; `ended` resolves with the close code when its connection is gone. */
export type AgentSession = {
  send: (t: string, body: unknown, options?: SendOptions) => Promise<void>
  confirmEveryMs: number | null
  heartbeat: (fields: object) => Promise<void>
  bye: () => Promise<void>
  ended: Promise<number>
  /** True if the session ended because no more data arrived, as when the coordinator is frozen. */
  hasTimedOut: () => boolean
}

type Pending = { resolve: () => void; reject: (error: Error) => void }
type SessionState = {
  socket: WebSocket
  channel: FrameChannel
  options: LinkOptions
  limiter: WriteLimiter
  /** Sent messages awaiting acknowledgement, by message id. */
  unacknowledged: Map<string, Pending[]>
  inbox: Promise<void>
}

/**
 * The heartbeat timer's interval is stretched by this factor, so that the heartbeat that confirms the host's
 * facts normally comes first and resets the timer.
 */
const HEARTBEAT_SLACK = 1.05

const createHeartbeats = (running: SessionState, times: LinkTimeouts, onOverdue: () => void) => {
  let overdue: NodeJS.Timeout | undefined
  const onAnswer = (): void => {
    clearTimeout(overdue)
    overdue = undefined
  }
  const sendNow = (fields: object): Promise<void> => {
    const { t, body } = running.options.reports.heartbeat()
    timer.refresh()
    overdue ??= setTimeout(() => {
      overdue = undefined
      onOverdue()
    }, times.overdue)
    return send(running, { t, body: { ...body, ...fields }, options: {} })
  }
  const timer = setInterval(() => void sendNow({}).catch(() => undefined), times.heartbeat * HEARTBEAT_SLACK)
  const stop = (): void => {
    clearInterval(timer)
    onAnswer()
  }
  return { send: sendNow, onAnswer, stop }
}

/**
 * Runs an accepted session. The first heartbeat is sent immediately, and the coordinator treats it as the
 * start of the session.
 */
export const runSession = (
  options: LinkOptions,
  from: HandshakeResult & { ok: true },
  { times: defaults, onOverdue }: { readonly times: LinkTimeouts; readonly onOverdue: () => void },
): AgentSession => {
  const times = { ...defaults, ...sessionTimesOf(defaults, from.accept.limits) }
  const { socket, sessionId } = from
  const { keys, coordinator } = options
  const channel = createFrameChannel({ sends: 'a2c', sessionId, key: keys.node, peer: coordinator.key })
  const limiter = createWriteLimiter(() => performance.now())
  const running: SessionState = {
    socket,
    channel,
    options,
    limiter,
    unacknowledged: new Map(),
    inbox: Promise.resolve(),
  }
  let hasTimedOut = false
  const idleTimer = setTimeout(() => {
    hasTimedOut = true
    socket.terminate()
  }, times.dead)
  const heartbeats = createHeartbeats(running, times, onOverdue)
  socket.on('message', (data, isBinary) => {
    if (socket.readyState !== WebSocket.OPEN) return
    const result = isBinary
      ? channel.open(rawDataToBytes(data))
      : ({ ok: false, close: CLOSE_CODES.malformed } as const)
    if (!result.ok) return socket.close(result.close)
    idleTimer.refresh()
    heartbeats.onAnswer()
    const close = handleFrame(running, result.frame)
    if (close !== null) socket.close(close)
  })
  const ended = new Promise<number>((resolve) => {
    const end = (code: number): void => {
      heartbeats.stop()
      clearTimeout(idleTimer)
      limiter.stop()
      for (const { reject } of [...running.unacknowledged.values()].flat())
        reject(new LinkClosed('session ended'))
      running.unacknowledged.clear()
      resolve(code)
    }
    if (socket.readyState === WebSocket.CLOSED) end(1006)
    else socket.once('close', end)
  })
  heartbeats.send({}).catch(() => undefined)
  return {
    confirmEveryMs: from.accept.limits.confirmsFacts === true ? times.heartbeat : null,
    heartbeat: heartbeats.send,
    send: async (t, body, sendOptions = {}) => send(running, { t, body, options: sendOptions }),
    bye: () => sendBye(running),
    ended,
    hasTimedOut: () => hasTimedOut,
  }
}

type OutgoingMessage = { t: string; body: unknown; options: SendOptions }

const send = async (running: SessionState, outgoing: OutgoingMessage): Promise<void> => {
  const { id = randomUUID(), re, ack = false } = outgoing.options
  const header = re === undefined ? { t: outgoing.t, id } : { t: outgoing.t, id, re }
  const frame: FrameContent = { kind: 'data', header, body: encodeJsonBytes(outgoing.body) }
  if (!ack) return write(running, frame)
  await new Promise<void>((resolve, reject) => {
    running.unacknowledged.set(id, [...(running.unacknowledged.get(id) ?? []), { resolve, reject }])
    write(running, frame).catch(reject)
  })
}

/**
 * Signs each frame only when it is written, because the signing assigns its sequence number and those must
 * arrive in order.
 */
const write = async (running: SessionState, frame: FrameContent): Promise<void> => {
  const { socket, channel, limiter } = running
  await new Promise<void>((resolve, reject) => {
    const dropped = (): void => reject(new LinkClosed('no session'))
    limiter.add(() => {
      if (socket.readyState !== WebSocket.OPEN) return dropped()
      try {
        socket.send(channel.seal(frame), { binary: true }, (error) => (error ? dropped() : resolve()))
      } catch (error) {
        reject(error instanceof Error ? error : new LinkClosed('not written'))
      }
    }, dropped)
  })
}

/** Handles one verified frame. Returns a WebSocket close code if the session must end, otherwise null. */
const handleFrame = (running: SessionState, frame: FrameContent): number | null => {
  if (frame.kind === 'data') return handleDataFrame(running, frame)
  if (frame.kind === 'bye')
    return parseJsonBytesAs(byeBodySchema, frame.body).ok ? 1000 : CLOSE_CODES.malformed
  const ack = parseJsonBytesAs(ackBodySchema, frame.body)
  if (!ack.ok) return CLOSE_CODES.malformed
  for (const id of ack.value.ids) {
    for (const { resolve } of running.unacknowledged.get(id) ?? []) resolve()
    running.unacknowledged.delete(id)
  }
  return null
}

const handleDataFrame = (running: SessionState, frame: FrameContent): number | null => {
  const { options, socket } = running
  const { t, id, re } = frame.header
  const schema = Object.hasOwn(options.messages, t) ? options.messages[t] : undefined
  if (schema === undefined) return CLOSE_CODES.malformed
  const body = parseJsonBytesAs(schema, frame.body)
  if (!body.ok) return CLOSE_CODES.malformed

  running.inbox = running.inbox
    .then(async () => {
      await options.onMessage({ t, id, re, body: body.value })
      await acknowledge(running, id)
    })
    .catch(() => {
      socket.close(CLOSE_CODES.internal)
    })
  return null
}

const acknowledge = async (running: SessionState, id: string): Promise<void> => {
  if (running.socket.readyState !== WebSocket.OPEN) return
  // A failed write is ignored, because the coordinator resends the message and it is acknowledged then.
  await write(running, {
    kind: 'ack',
    header: { t: 'ack', id: randomUUID() },
    body: encodeJsonBytes({ ids: [id] }),
  }).catch(() => undefined)
}

const sendBye = async (running: SessionState): Promise<void> => {
  const frame: FrameContent = {
    kind: 'bye',
    header: { t: 'bye', id: randomUUID() },
    body: encodeJsonBytes({ code: 'stopping' }),
  }
  await write(running, frame).catch(() => undefined)
  running.socket.close(1000)
}
