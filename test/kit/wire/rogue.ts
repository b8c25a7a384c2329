import { createServer as createHttpsServer } from 'node:https'
import type { AddressInfo, Server } from 'node:net'
import { createServer as createTlsServer, type SecureVersion } from 'node:tls'
import { WebSocketServer, type WebSocket } from 'ws'
import type { Certificate } from '../../../packages/coordinator/src/system/tls-certificate.ts'

/** A loopback server that impersonates a coordinator. */
export type RogueServer = { url: string; stop: () => Promise<void> }

/** Starts a TLS server that never responds, and collects the decrypted bytes that it receives. */
export const startRecordingTlsServer = async (
  certificate: Certificate,
  maxVersion: SecureVersion = 'TLSv1.3',
): Promise<RogueServer & { received: Buffer[] }> => {
  const received: Buffer[] = []
  const server = createTlsServer(
    { key: certificate.keyPem, cert: certificate.certificatePem, maxVersion },
    (socket) => {
      socket.on('data', (data: Buffer) => received.push(data))
      socket.on('error', () => undefined)
    },
  )
  server.on('tlsClientError', () => undefined)
  return { ...(await listening(server)), received }
}

/** Starts a WebSocket server that passes each connection to `onConnection`. */
export const startImpostor = async (
  certificate: Certificate,
  onConnection: (socket: WebSocket) => void,
): Promise<RogueServer> => {
  const web = new WebSocketServer({ noServer: true, handleProtocols: () => 'drover1' })
  const server = createHttpsServer({ key: certificate.keyPem, cert: certificate.certificatePem })
  server.on('upgrade', (request, socket, head) => {
    web.handleUpgrade(request, socket, head, (ws) => {
      ws.on('error', () => undefined)
      onConnection(ws)
    })
  })
  return listening(server)
}

const listening = async (server: Server): Promise<RogueServer> => {
  const open = new Set<{ destroy: () => void }>()
  server.on(
    'connection',
    (socket: { destroy: () => void; once: (event: 'close', listener: () => void) => void }) => {
      open.add(socket)
      socket.once('close', () => open.delete(socket))
    },
  )
  await new Promise<void>((resolve) => {
    server.listen(0, '127.0.0.1', resolve)
  })
  const stop = async (): Promise<void> => {
    for (const socket of open) socket.destroy()
    await new Promise<void>((resolve) => {
      server.close(() => resolve())
    })
  }
  return { url: `https://127.0.0.1:${String((server.address() as AddressInfo).port)}`, stop }
}
