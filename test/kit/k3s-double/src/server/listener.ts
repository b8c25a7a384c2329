import { once } from 'node:events'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { createServer, type Server } from 'node:https'
import { TLSSocket } from 'node:tls'
import type { RouteRequest, RouteResponse } from '../api/reply.ts'
import { statusFailure } from '../api/reply.ts'
import type { CertificateSubject } from './identity.ts'

/** Handles one request. `subject` is set if the client presented a certificate signed by the client CA. */
export type RequestHandler = (
  call: RouteRequest,
  subject: CertificateSubject | undefined,
) => Promise<RouteResponse>

const MAX_BODY_BYTES = 3 * 1024 * 1024

async function readBody(request: IncomingMessage): Promise<string> {
  const chunks: Buffer[] = []
  let size = 0
  for await (const chunk of request) {
    if (!(chunk instanceof Buffer)) continue
    size += chunk.length
    if (size > MAX_BODY_BYTES) throw new Error('request body too large')
    chunks.push(chunk)
  }
  return Buffer.concat(chunks).toString()
}

async function serve(
  handler: RequestHandler,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const url = new URL(request.url ?? '/', 'https://k3s')
  const socket = request.socket
  const subject =
    socket instanceof TLSSocket && socket.authorized ? socket.getPeerCertificate().subject : undefined
  const call: RouteRequest = {
    method: request.method ?? 'GET',
    path: url.pathname,
    query: url.searchParams,
    headers: request.headers,
    body: await readBody(request),
    remote: `${socket.remoteAddress ?? ''}`,
  }
  const reply = await handler(call, subject)
  response.writeHead(reply.status, {
    'content-type': reply.type,
    ...(reply.status >= 400 ? { connection: 'close' } : {}),
  })
  response.end(reply.body)
}

/** Listens for TLS on all addresses. Client certificates are requested but not required. */
export async function listenTls(
  port: number,
  tls: { key: string; cert: string; clientCa: string },
  handler: RequestHandler,
): Promise<Server> {
  const server = createServer(
    { key: tls.key, cert: tls.cert, ca: tls.clientCa, requestCert: true, rejectUnauthorized: false },
    (request, response) => {
      serve(handler, request, response).catch((error: unknown) => {
        const reply = statusFailure(
          500,
          `Internal error occurred: ${error instanceof Error ? error.message : String(error)}`,
        )
        if (!response.headersSent) response.writeHead(500, { 'content-type': reply.type })
        response.end(reply.body)
      })
    },
  )
  server.listen(port)
  await once(server, 'listening')
  return server
}
