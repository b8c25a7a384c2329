// The baseline for the coordinator's memory: a TLS WebSocket server that only holds its connections.
import { readFileSync } from 'node:fs'
import { createServer } from 'node:https'
import { createRequire } from 'node:module'
import type { AddressInfo } from 'node:net'

const [key = '', cert = ''] = process.argv.slice(2).map((path) => readFileSync(path, 'utf8'))
const { WebSocketServer } = createRequire(new URL('../../packages/coordinator/', import.meta.url))('ws') as {
  readonly WebSocketServer: new (options: object) => {
    on: (event: string, listener: (socket: BareSocket) => void) => void
  }
}
type BareSocket = {
  on: (event: string, listener: (data: Buffer) => void) => void
  send: (data: Buffer) => void
}

const server = createServer({ key, cert, minVersion: 'TLSv1.3' })
new WebSocketServer({ server }).on('connection', (socket) =>
  socket.on('message', (data) => socket.send(data)),
)
server.listen(0, '127.0.0.1', () => process.send?.((server.address() as AddressInfo).port))
