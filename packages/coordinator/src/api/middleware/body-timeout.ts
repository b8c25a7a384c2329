import type { IncomingMessage } from 'node:http'
import { Socket } from 'node:net'
import type { Api } from '../types.ts'

const BODY_TIMEOUT_MS = 15_000
const UPLOAD_IDLE_TIMEOUT_MS = 60_000

/**
 * Limits how long a request body may take to arrive: 15 s, or for a file upload, as long as it makes
 * progress. A body that is still arriving after the response gets another 15 s. This replaces Node's single
 * request timeout, which is too short for a k3s binary on a slow link.
 *
 * Register it before other hooks, so that it also covers the requests they reject. `bodyTimeoutMs` is for
 * tests.
 */
export const useBodyTimeout = (app: Api, bodyTimeoutMs = BODY_TIMEOUT_MS): void => {
  app.server.requestTimeout = 0
  app.addHook('onRequest', async (request, reply) => {
    const { raw } = request
    // Injected requests have no socket, and requests without a body need no timeout.
    if (!(raw.socket instanceof Socket) || !hasBody(raw)) return
    reply.raw.once('finish', () => {
      if (!raw.complete) destroyIfIncomplete(raw, bodyTimeoutMs)
    })
    if (request.routeOptions.config.route?.takes === 'file') {
      // No timeout listener is needed, because Node's server closes a socket that times out. A listener would
      // also stay attached when the socket is reused.
      raw.socket.setTimeout(UPLOAD_IDLE_TIMEOUT_MS)
      return
    }
    const timer = setTimeout(() => {
      if (raw.complete) return
      // The request was rejected before its body was read, so discard the rest.
      if (reply.raw.headersSent) return void raw.destroy()
      reply.hijack()
      reply.raw.writeHead(408, { connection: 'close', 'content-length': 0 })
      reply.raw.end(() => raw.destroy())
    }, bodyTimeoutMs)
    for (const event of ['end', 'close']) raw.once(event, () => clearTimeout(timer))
  })
}

const hasBody = ({ headers }: IncomingMessage): boolean =>
  headers['transfer-encoding'] !== undefined || Number(headers['content-length'] ?? 0) > 0

/**
 * Closes the connection if the body is still arriving `ms` after the response, as happens when the request
 * was rejected or its route takes no body.
 */
const destroyIfIncomplete = (raw: IncomingMessage, ms: number): void => {
  const timer = setTimeout(() => {
    if (!raw.complete) raw.destroy()
  }, ms)
  raw.socket.once('close', () => clearTimeout(timer))
}
