import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer as createHttp, type RequestListener, type Server } from 'node:http'
import { createServer as createHttps } from 'node:https'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { absolutePath } from '../path.ts'
import { downloadFile } from './download.ts'
import { startProxy } from '@drover/test/kit/proxy/start-proxy.ts'
import { certificatePair } from '@drover/test/kit/tls/certificate-pair.ts'

const BODY = Buffer.alloc(200_000, 'k3s')
const SHA = createHash('sha256').update(BODY).digest('hex')
const TO = absolutePath('/file')

const fixture = { root: '', servers: new Set<Server>() }
beforeEach(() => {
  fixture.root = mkdtempSync(join(tmpdir(), 'drover-download-'))
  fixture.servers.clear()
})
afterEach(() => {
  for (const server of fixture.servers) server.close().closeAllConnections()
  rmSync(fixture.root, { recursive: true })
})

const listen = (server: Server): Promise<string> =>
  new Promise((resolve) => {
    fixture.servers.add(server)
    server.listen(0, '127.0.0.1', () =>
      resolve(`127.0.0.1:${String((server.address() as AddressInfo).port)}`),
    )
  })
const serve = async (listener: RequestListener): Promise<string> =>
  `http://${await listen(createHttp(listener))}/k3s`
const fetch = (url: string, more: { pin?: string; maxBytes?: number } = {}) =>
  downloadFile(
    fixture.root,
    { url, to: TO, maxBytes: more.maxBytes ?? 1_000_000, pin: more.pin ?? null, onBytes: () => undefined },
    new AbortController().signal,
  )

describe('downloadFile', () => {
  it('downloadFile writes the complete file and returns its size and SHA-256', async () => {
    const seen: number[] = []
    const url = await serve((_request, response) =>
      response.setHeader('content-length', BODY.length).end(BODY),
    )
    const got = await downloadFile(
      fixture.root,
      { url, to: TO, maxBytes: 1_000_000, pin: null, onBytes: (bytes) => seen.push(bytes) },
      new AbortController().signal,
    )
    expect(got).toEqual({ bytes: BODY.length, sha256: SHA })
    expect(readFileSync(`${fixture.root}/file`).equals(BODY)).toBe(true)
    expect(seen.at(-1)).toBe(BODY.length)
  })

  it('downloadFile follows an HTTP redirect to the file', async () => {
    const url = await serve((request, response) => {
      if (request.url === '/k3s') response.writeHead(302, { location: '/there' }).end()
      else response.end(BODY)
    })
    expect(await fetch(url)).toEqual({ bytes: BODY.length, sha256: SHA })
  })

  it.each<[string, RequestListener]>([
    ['is not there', (_request, response) => response.writeHead(404).end('no')],
    [
      'redirects without end',
      (request, response) => response.writeHead(302, { location: request.url ?? '/' }).end(),
    ],
    ['comes compressed', (_request, response) => response.setHeader('content-encoding', 'gzip').end(BODY)],
    [
      'announces more than is allowed',
      (_request, response) => response.setHeader('content-length', 2_000_000).end(Buffer.alloc(2_000_000)),
    ],
    [
      'sends more than is allowed without announcing it',
      (_request, response) => void response.write(Buffer.alloc(1_500_000)),
    ],
  ])(
    'a download fails with the error binary.origin and leaves nothing when the file %s',
    async (_name, listener) => {
      await expect(fetch(await serve(listener))).rejects.toMatchObject({ code: 'binary.origin' })
      expect(existsSync(`${fixture.root}/file`)).toBe(false)
    },
  )

  it('a download is attempted at most three times when the connection drops', async () => {
    let tries = 0
    const url = await serve((_request, response) => {
      tries += 1
      response.setHeader('content-length', BODY.length)
      if (tries < 3) response.write(BODY.subarray(0, 1000), () => response.destroy())
      else response.end(BODY)
    })
    expect(await fetch(url)).toEqual({ bytes: BODY.length, sha256: SHA })
    tries = -10
    await expect(fetch(url)).rejects.toMatchObject({ code: 'binary.origin' })
    expect(tries).toBe(-7)
    expect(existsSync(`${fixture.root}/file`)).toBe(false)
  })

  it("a download honours and reports a busy server's Retry-After, but doesn't retry a 404", async () => {
    const messages: string[] = []
    let tries = 0
    const url = await serve((_request, response) => {
      tries += 1
      if (tries < 5) response.writeHead(tries % 2 === 0 ? 408 : 429, { 'retry-after': '0' }).end()
      else response.end(BODY)
    })
    const download = { url, to: TO, maxBytes: 1_000_000, pin: null, onBytes: () => undefined }
    const onRetry = (text: string): void => void messages.push(text)
    const got = await downloadFile(fixture.root, { ...download, onRetry }, new AbortController().signal)
    expect([got.sha256, tries]).toEqual([SHA, 5])
    expect(messages[0]).toMatch(/^127\.0\.0\.1:\d+ is busy, trying again in 1 s$/)
    let requests = 0
    const none = await serve((_request, response) => {
      requests += 1
      response.writeHead(404).end()
    })
    await expect(fetch(none)).rejects.toThrow('returned 404')
    expect(requests).toBe(1)
  })

  it('a download that is aborted before the response stops immediately and leaves no file', async () => {
    const controller = new AbortController()
    const url = await serve(() => controller.abort())
    const download = { url, to: TO, maxBytes: 1_000_000, pin: null, onBytes: () => undefined }
    await expect(downloadFile(fixture.root, download, controller.signal)).rejects.toMatchObject({
      code: 'binary.origin',
    })
    expect(existsSync(`${fixture.root}/file`)).toBe(false)
  })

  it('a download fails with the error binary.origin when the connection is refused', async () => {
    await expect(fetch('http://127.0.0.1:1/k3s')).rejects.toMatchObject({ code: 'binary.origin' })
  })

  it("a download sends no request to a server whose TLS key doesn't match the pinned hash", async () => {
    const { key, cert, pin } = await certificatePair()
    let requests = 0
    const server = createHttps({ key, cert }, (_request, response) => {
      requests += 1
      response.end(BODY)
    })
    const url = `https://${await listen(server)}/artifacts/sha256/${SHA}`
    expect(await fetch(url, { pin })).toEqual({ bytes: BODY.length, sha256: SHA })
    await expect(fetch(url, { pin: 'A'.repeat(43) + '=' })).rejects.toThrow("its key doesn't match the pin")
    await expect(fetch(url)).rejects.toMatchObject({ code: 'binary.origin' })
    expect(requests).toBe(1)
  })

  it("downloads go through the host's proxy, and errors don't reveal the proxy's credentials", async () => {
    const proxy = await startProxy({ login: 'anna:secret' })
    const by = proxy.url.replace('//', '//anna:secret@')
    mkdirSync(`${fixture.root}/etc/drover`, { recursive: true })
    const set = (lines: string): void => writeFileSync(`${fixture.root}/etc/drover/proxy.env`, lines)
    set(`HTTPS_PROXY=${by}\nHTTP_PROXY=${by}\n`)
    const { key, cert, pin } = await certificatePair()
    const coordinator = createHttps({ key, cert }, (_request, response) => response.end(BODY))
    const file = `https://${await listen(coordinator)}/k3s`.replace('127.0.0.1', 'coordinator.test')
    const plain = (await serve((_request, response) => response.end(BODY))).replace(
      '127.0.0.1',
      'mirror.test',
    )
    expect([await fetch(file, { pin }), await fetch(plain)]).toEqual([
      { bytes: BODY.length, sha256: SHA },
      { bytes: BODY.length, sha256: SHA },
    ])
    expect(proxy.asked).toEqual([`CONNECT ${new URL(file).host}`, `GET ${plain}`])
    // The certificate is still verified through the proxy, and this one is self-signed.
    await expect(fetch(file)).rejects.toThrow('self-signed certificate')
    set(`HTTPS_PROXY=${proxy.url.replace('//', '//anna:wrong@')}`)
    await expect(fetch(file, { pin })).rejects.toThrow(
      /^the proxy http:\/\/127\.0\.0\.1:\d+ asks for a user name/,
    )
    set('HTTPS_PROXY=socks5://anna:secret@proxy.test')
    await expect(fetch(file)).rejects.toThrow(/^[^ ]+: HTTPS_PROXY must be the address of an HTTP proxy/)
    await proxy.stop()
  })
})
