import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer as createHttp, type RequestListener, type Server } from 'node:http'
import { createServer as createHttps } from 'node:https'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { certificatePair } from '@drover/test/kit/tls/certificate-pair.ts'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { absolutePath } from '../path.ts'
import { createHttpClient, createLoopbackClient } from './loopback.ts'

const requestLoopback = createLoopbackClient()

const fixture = { folder: '', servers: new Set<Server>() }
beforeEach(() => {
  fixture.folder = mkdtempSync(join(tmpdir(), 'drover-loopback-'))
  fixture.servers.clear()
})
afterEach(() => {
  for (const server of fixture.servers) server.close().closeAllConnections()
  rmSync(fixture.folder, { recursive: true })
})

const listen = (server: Server, address = '127.0.0.1'): Promise<number> =>
  new Promise((resolve) => {
    fixture.servers.add(server)
    server.listen(0, address, () => resolve((server.address() as AddressInfo).port))
  })
const handler: RequestListener = (request, response) => {
  if (request.url === '/silent') return
  if (request.url === '/cut')
    return void response.writeHead(200, { 'content-length': '9' }).write('{"a"', () => response.destroy())
  if (request.url === '/dripping') {
    const drip = setInterval(() => response.write('x'), 10)
    return void response.once('close', () => clearInterval(drip))
  }
  if (request.method === 'POST')
    return void request.on('data', (chunk: Buffer) =>
      response.end(`got ${chunk.toString()} of ${request.headers['content-length'] ?? '?'}`),
    )
  if (request.url === '/endless') {
    const more = (): void => {
      if (response.write('x'.repeat(65_536))) setImmediate(more)
      else response.once('drain', more)
    }
    more()
  } else response.writeHead(200).end('ok')
}

describe('createLoopbackClient', () => {
  it('rejects addresses other than loopback', async () => {
    await expect(requestLoopback({ url: 'http://10.0.0.1/', timeoutMs: 100 })).rejects.toThrow(
      "isn't this host",
    )
    await expect(requestLoopback({ url: 'http://localhost/', timeoutMs: 100 })).rejects.toThrow(
      "isn't this host",
    )
  })

  it('the loopback client returns the HTTP status and the body, truncated to 64 KiB', async () => {
    const base = `http://127.0.0.1:${String(await listen(createHttp(handler)))}`
    expect(await requestLoopback({ url: `${base}/readyz`, timeoutMs: 5000 })).toEqual({
      status: 200,
      body: 'ok',
    })
    expect((await requestLoopback({ url: `${base}/endless`, timeoutMs: 5000 }))?.body).toHaveLength(65_536)
  })

  it('falls back to ::1 when 127.0.0.1 refuses the connection, as in an IPv6 cluster', async () => {
    const port = await listen(createHttp(handler), '::1')
    expect(
      await requestLoopback({ url: `http://127.0.0.1:${String(port)}/healthz`, timeoutMs: 5000 }),
    ).toEqual({
      status: 200,
      body: 'ok',
    })
  })

  it('returns null on a timeout or a refused connection', async () => {
    const port = await listen(createHttp(handler))
    expect(
      await requestLoopback({ url: `http://127.0.0.1:${String(port)}/silent`, timeoutMs: 50 }),
    ).toBeNull()
    expect(await requestLoopback({ url: 'http://127.0.0.1:1/', timeoutMs: 5000 })).toBeNull()
  })

  it('reuses a TLS connection, and reconnects after the server closes it', async () => {
    const { cert, key } = await certificatePair()
    const server = createHttps({ cert, key, keepAliveTimeout: 60_000 }, handler)
    let handshakes = 0
    server.on('secureConnection', () => (handshakes += 1))
    const port = await listen(server)
    const ca = join(fixture.folder, 'ca.pem')
    writeFileSync(ca, cert)
    const get = () =>
      requestLoopback({
        url: `https://127.0.0.1:${String(port)}/readyz`,
        ca: absolutePath(ca),
        timeoutMs: 5000,
      })
    expect([(await get())?.body, (await get())?.body, handshakes]).toEqual(['ok', 'ok', 1])
    server.closeAllConnections()
    expect([(await get())?.body, handshakes]).toEqual(['ok', 2])
  })

  it('a second round of parallel requests needs no handshake, and reads no certificate within `rereadMs`', async () => {
    const { cert, key } = await certificatePair()
    const server = createHttps({ cert, key, keepAliveTimeout: 60_000 }, handler)
    let handshakes = 0
    server.on('secureConnection', () => (handshakes += 1))
    const url = `https://127.0.0.1:${String(await listen(server))}/readyz`
    const ca = absolutePath(`${fixture.folder}/ca.crt`)
    const client = createLoopbackClient(createHttpClient(60_000, 60_000))
    const get = async () => (await client({ url, ca, timeoutMs: 5000 }))?.body
    const round = () => Promise.all(Array.from({ length: 8 }, get))
    expect(await get()).toBeUndefined()
    writeFileSync(ca, cert)
    expect(await get()).toBe('ok')
    rmSync(ca)
    await round()
    expect([await round(), handshakes]).toEqual([Array.from({ length: 8 }, () => 'ok'), 8])
  })

  it("returns null for a response that is cut off or doesn't finish in time", async () => {
    const base = `http://127.0.0.1:${String(await listen(createHttp(handler)))}`
    expect(await requestLoopback({ url: `${base}/dripping`, timeoutMs: 100 })).toBeNull()
    expect(await requestLoopback({ url: `${base}/cut`, timeoutMs: 5000 })).toBeNull()
  })

  it('a request with a body is sent as POST, and is refused for a non-loopback address', async () => {
    const base = `http://127.0.0.1:${String(await listen(createHttp(handler)))}`
    expect(await requestLoopback({ url: `${base}/v3`, timeoutMs: 5000, body: '{"ID":"5"}' })).toEqual({
      status: 200,
      body: 'got {"ID":"5"} of 10',
    })
    await expect(requestLoopback({ url: 'http://10.0.0.1/', timeoutMs: 100, body: '{}' })).rejects.toThrow(
      "isn't this host",
    )
  })

  it("an HTTPS request to loopback succeeds only if the given CA signed the server's certificate", async () => {
    const { key, cert } = await certificatePair()
    const port = await listen(createHttps({ key, cert }, handler))
    const ca = absolutePath(`${fixture.folder}/ca.crt`)
    const url = `https://127.0.0.1:${String(port)}/readyz`
    expect(await requestLoopback({ url, ca, timeoutMs: 5000 })).toBeNull()
    writeFileSync(ca, cert)
    expect(await requestLoopback({ url, ca, timeoutMs: 5000 })).toEqual({ status: 200, body: 'ok' })
    writeFileSync(ca, (await certificatePair()).cert)
    expect(await requestLoopback({ url, ca, timeoutMs: 5000 })).toBeNull()
  })
})
