import { randomBytes } from 'node:crypto'
import { CLOSE_CODES } from '@drover/protocol/wire'
import {
  createServerHandshake,
  type AdmittedHost,
  type ServerHandshake,
  type ServerHandshakeOptions,
} from '@drover/protocol/node'
import type { WebSocket } from 'ws'
import type { RejectedConnection } from './types.ts'

/** The dependencies of one socket's handshake. `onAdmitted` takes over the socket. Times are in ms. */
export type HandshakeContext = {
  handshake: Omit<ServerHandshakeOptions, 'nonceC'>
  helloMs: number
  onAdmitted: (admitted: AdmittedHost) => void
  onRejected: (rejection: RejectedConnection) => void
}

/**
 * Starts authenticating a host: sends the CHALLENGE message and accepts exactly one HELLO in reply. Pass the
 * socket's messages to `receive` until the host is admitted.
 */
export const startHandshake = (
  socket: WebSocket,
  context: HandshakeContext,
): { receive: (data: Buffer) => void; stop: () => void } => {
  const handshake = createServerHandshake({ ...context.handshake, nonceC: new Uint8Array(randomBytes(32)) })
  const rejectConnection = (close: number, reason: string): void => {
    context.onRejected({ address: context.handshake.remoteAddress, close, reason, code: null })
    socket.close(close)
  }
  const timer = setTimeout(() => {
    rejectConnection(CLOSE_CODES.timeout, 'no hello')
  }, context.helloMs)
  let hasHello = false
  socket.send(handshake.challenge, { binary: true })
  return {
    receive: (data) => {
      if (hasHello) return rejectConnection(CLOSE_CODES.malformed, 'message before the answer')
      hasHello = true
      clearTimeout(timer)
      respondToHello(socket, { handshake, data, context, turnAway: rejectConnection }).catch(() => {
        rejectConnection(CLOSE_CODES.internal, 'the decision failed')
      })
    },
    stop: () => {
      clearTimeout(timer)
    },
  }
}

type HelloExchange = {
  handshake: ServerHandshake
  data: Buffer
  context: HandshakeContext
  turnAway: (close: number, reason: string) => void
}

const respondToHello = async (socket: WebSocket, exchange: HelloExchange): Promise<void> => {
  const { handshake, data, context, turnAway: rejectConnection } = exchange
  const step = await handshake.hello(new Uint8Array(data))
  if (socket.readyState !== socket.OPEN) return
  if (step.do === 'close') return rejectConnection(step.close, step.reason)
  if (step.do === 'accept') context.onAdmitted(step.admitted)
  socket.send(step.bytes, { binary: true })
  if (step.do !== 'refuse') return
  context.onRejected({
    address: context.handshake.remoteAddress,
    close: step.close,
    reason: step.code,
    code: step.code,
  })
  socket.close(step.close)
}
