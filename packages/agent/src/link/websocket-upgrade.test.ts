import { createHash } from 'node:crypto'
import type { AddressInfo } from 'node:net'
import { connect, createServer, type Server, type TLSSocket } from 'node:tls'
import { certificatePair } from '@drover/test/kit/tls/certificate-pair.ts'
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest'
import { upgradeToWebSocket } from './websocket-upgrade.ts'

const ACCEPT = '258EAFA5-E914-47DA-95CA-C5AB0DC85B11'
const acceptOf = (request: string): string =>
  createHash('sha1')
    .update((/^Sec-WebSocket-Key: (.*)$/m.exec(request)?.[1]?.trim() ?? '') + ACCEPT)
    .digest('base64')

const good = (request: string): readonly string[] => [
  'HTTP/1.1 101 Switching Protocols',
  'Upgrade: WebSocket',
  'connection: keep-alive, Upgrade',
  `Sec-WebSocket-Accept: ${acceptOf(request)}`,
  'sec-websocket-protocol: drover1',
]

describe('upgradeToWebSocket', () => {
  let server: Server
  let respond: (request: string, socket: TLSSocket) => void
  let lastRequest: string
  const open: TLSSocket[] = []
  const requestUpgrade = async (): Promise<string> => {
    const tls = connect({
      host: '127.0.0.1',
      port: (server.address() as AddressInfo).port,
      rejectUnauthorized: false,
      ca: [],
    })
    open.push(tls)
    await new Promise((resolve) => void tls.once('secureConnect', resolve))
    const head = await upgradeToWebSocket(tls, {
      host: 'c.example:8443',
      path: '/agent/v1',
      protocol: 'drover1',
    })
    tls.unshift(head)
    return new Promise(
      (resolve) => void tls.once('data', (bytes: Buffer) => resolve(bytes.toString())).resume(),
    )
  }
  const respondWith = (lines: (request: string) => readonly string[]): void => {
    respond = (request, socket) => void socket.end(`${lines(request).join('\r\n')}\r\n\r\nrest`)
  }

  beforeAll(async () => {
    server = createServer(await certificatePair(), (socket) => {
      socket.on('error', () => undefined)
      socket.once('data', (bytes: Buffer) => {
        lastRequest = bytes.toString()
        respond(lastRequest, socket)
      })
    })
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  })
  beforeEach(() => respondWith(good))
  afterAll(() => {
    for (const tls of open) tls.destroy()
    server.close()
  })

  it('sends a standard upgrade request and returns the bytes that follow the response', async () => {
    expect(await requestUpgrade()).toBe('rest')
    expect(lastRequest).toMatch(
      /^GET \/agent\/v1 HTTP\/1\.1\r\nHost: c\.example:8443\r\nConnection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: [\w+/]{22}==\r\nSec-WebSocket-Protocol: drover1\r\n\r\n$/,
    )
  })

  it('the WebSocket upgrade accepts a response that arrives in fragments', async () => {
    respond = (request, socket) => {
      const characters = [...good(request).join('\r\n').split(''), '\r\n\r', '\n', 're', 'st']
      const next = (): void => {
        const character = characters.shift()
        if (character === undefined) socket.end()
        else socket.write(character, next)
      }
      next()
    }
    expect(await requestUpgrade()).toMatch(/^re/)
  })

  it.each<[string, (lines: readonly string[]) => readonly string[], string]>([
    [
      'another status',
      (lines) => ['HTTP/1.1 502 Bad Gateway', ...lines.slice(1)],
      'answered with "HTTP/1.1 502 Bad Gateway"',
    ],
    ['no HTTP', () => ['SSH-2.0-OpenSSH_9.2'], 'answered with "SSH-2.0'],
    ['another upgrade', (lines) => lines.with(1, 'Upgrade: h2c'), "doesn't upgrade"],
    ['no upgrade of the connection', (lines) => lines.with(2, 'Connection: close'), "doesn't upgrade"],
    [
      'the hash of another key',
      (lines) => lines.with(3, `Sec-WebSocket-Accept: ${acceptOf('')}`),
      'to another WebSocket request',
    ],
    ['two hashes', (lines) => [...lines, lines[3] ?? ''], 'to another WebSocket request'],
    ['no protocol', (lines) => lines.slice(0, 4), 'another protocol'],
    ['another protocol', (lines) => lines.with(4, 'Sec-WebSocket-Protocol: drover2'), 'another protocol'],
    ['an extension', (lines) => [...lines, 'Sec-WebSocket-Extensions: permessage-deflate'], 'an extension'],
    ['an endless head', (lines) => [...lines, `X: ${'x'.repeat(20_000)}`], 'too long'],
  ])('rejects an upgrade response with %s', async (_name, change, why) => {
    respondWith((request) => change(good(request)))
    await expect(requestUpgrade()).rejects.toThrow(why)
  })

  it('the WebSocket upgrade fails when the connection closes mid-response', async () => {
    respond = (request, socket) => void socket.end(good(request).join('\r\n'))
    await expect(requestUpgrade()).rejects.toThrow('closed before')
  })
})
