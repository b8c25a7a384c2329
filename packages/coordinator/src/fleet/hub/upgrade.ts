import type { IncomingMessage } from 'node:http'
import { AGENT_WEBSOCKET_PATH, SUBPROTOCOL } from '@drover/protocol/wire'
import { MAX_HEADERS } from './policy.ts'

/** The HTTP statuses with which a WebSocket upgrade can be refused. */
export type UpgradeRefusal = 400 | 403 | 405 | 426 | 429 | 431 | 503

/**
 * Validates an agent's WebSocket upgrade request. Returns the status to refuse it with, or null. Browsers,
 * which send Origin, are always refused.
 */
export const validateUpgrade = (request: IncomingMessage, head: Uint8Array): UpgradeRefusal | null => {
  const { headers } = request
  if (request.rawHeaders.length >= MAX_HEADERS * 2) return 431
  if (request.method !== 'GET') return 405
  if (headers.origin !== undefined) return 403
  if (headers['sec-websocket-version'] !== '13') return 426
  if (request.url !== AGENT_WEBSOCKET_PATH || headers['sec-websocket-protocol'] !== SUBPROTOCOL) return 400
  const hasBody = headers['content-length'] !== undefined || headers['transfer-encoding'] !== undefined
  return hasBody || head.length > 0 ? 400 : null
}

const REASONS: Readonly<Record<UpgradeRefusal, string>> = {
  400: 'Bad Request',
  403: 'Forbidden',
  405: 'Method Not Allowed',
  426: 'Upgrade Required',
  429: 'Too Many Requests',
  431: 'Request Header Fields Too Large',
  503: 'Service Unavailable',
}

/** Builds the raw HTTP response for a refused upgrade. It echoes nothing from the request. */
export const upgradeRefusalResponse = (status: UpgradeRefusal): string => {
  const extra = status === 426 ? 'Sec-WebSocket-Version: 13\r\nUpgrade: websocket\r\n' : ''
  return `HTTP/1.1 ${String(status)} ${REASONS[status]}\r\n${extra}Connection: close\r\nContent-Length: 0\r\n\r\n`
}
