import { once } from 'node:events'
import { type AddressInfo, connect } from 'node:net'
import { expect, it, onTestFinished, vi } from 'vitest'
import { WebSocketServer } from 'ws'
import {
  attachToRelay,
  keepAlive,
  PING_INTERVAL_MS,
  RELAY_SOCKET_OPTIONS,
  type RelaySocket,
} from './relay-socket.ts'

const connectPair = async () => {
  const server = new WebSocketServer({ ...RELAY_SOCKET_OPTIONS, host: '127.0.0.1', port: 0 })
  await once(server, 'listening')
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] })
  const { port } = server.address() as AddressInfo
  const accepted = once(server, 'connection')
  const socket = connect(port, '127.0.0.1')
  const { ws } = await attachToRelay(socket, { url: `http://127.0.0.1:${String(port)}`, ticket: 'a' })
  const [peer, request] = (await accepted) as [RelaySocket, { socket: typeof socket }]
  onTestFinished(() => {
    vi.useRealTimers()
    peer.terminate()
    socket.destroy()
    server.close()
  })
  return { ws: ws as RelaySocket, peer, peerSocket: request.socket }
}

it('a stream without data stays open while its peer pings', async () => {
  const { ws, peer, peerSocket } = await connectPair()
  keepAlive(peer, peerSocket)
  ws.resume()
  for (let round = 0; round < 10; round += 1) {
    const pinged = Promise.all([once(ws, 'ping'), once(peer, 'ping')])
    vi.advanceTimersByTime(PING_INTERVAL_MS)
    await pinged
  }
  expect([ws.readyState, peer.readyState]).toEqual([ws.OPEN, ws.OPEN])
})

it("a silent peer is dropped after a minute, but not while this side isn't reading", async () => {
  const { ws } = await connectPair()
  vi.advanceTimersByTime(600_000)
  ws.resume()
  vi.advanceTimersByTime(59_999)
  expect(ws.readyState).toBe(ws.OPEN)
  vi.advanceTimersByTime(1)
  expect(ws.readyState).not.toBe(ws.OPEN)
})
