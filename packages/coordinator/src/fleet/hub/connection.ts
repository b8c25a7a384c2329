import type { WebSocket } from 'ws'
import { CLOSE_CODES } from '@drover/protocol/wire'
import type { AdmittedHost } from '@drover/protocol/node'
import { startHandshake, type HandshakeContext } from './handshake.ts'
import { createSession, type OpenSession, type SessionContext } from './session.ts'

/**
 * The dependencies of one connection. `onAuthenticated` is called once the host has proved its identity, and
 * `leave` stops counting the socket against the limit on unauthenticated sockets.
 */
export type ConnectionContext = {
  greeting: Omit<HandshakeContext, 'onAdmitted'>
  session: Omit<SessionContext, 'onFirstFrame'>
  onOpen: (open: OpenSession) => void
  onClosed: (open: OpenSession, code: number) => void
  onAuthenticated: () => void
  leave: () => void
}

/** Serves one WebSocket until it closes: first the authentication handshake, then at most one session. */
export const serveConnection = (socket: WebSocket, context: ConnectionContext): void => {
  let open: OpenSession | null = null
  let unconfirmed: NodeJS.Timeout | undefined
  const onFirstFrame = (session: OpenSession): void => {
    clearTimeout(unconfirmed)
    context.onOpen(session)
    context.leave()
  }
  const onAdmitted = (admitted: AdmittedHost): void => {
    context.onAuthenticated()
    const address = context.greeting.handshake.remoteAddress
    open = createSession(socket, { admitted, address }, { ...context.session, onFirstFrame })
    unconfirmed = setTimeout(() => {
      socket.close(CLOSE_CODES.timeout)
    }, context.session.policy.times.firstFrame)
  }
  const greeting = startHandshake(socket, { ...context.greeting, onAdmitted })
  // Ignore socket errors: the WebSocket library closes with 1002 or 1009 on a protocol error, and the close
  // handler then cleans up.
  socket.on('error', () => undefined)
  socket.on('message', (data, isBinary) => {
    if (socket.readyState !== socket.OPEN) return
    // With the default `binaryType`, a message is always a single Buffer.
    if (isBinary) (open ?? greeting).receive(data as Buffer)
    else socket.close(CLOSE_CODES.malformed)
  })
  socket.on('ping', () => {
    if (open === null) socket.close(CLOSE_CODES.malformed)
    else open.ping()
  })
  socket.on('close', (code) => {
    greeting.stop()
    clearTimeout(unconfirmed)
    context.leave()
    if (open === null) return
    open.finish()
    context.onClosed(open, code)
  })
}
