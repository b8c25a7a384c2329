import { createHash, randomBytes } from 'node:crypto'
import { existsSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import type { RequestListener, ServerResponse } from 'node:http'
import { createServer, type Server } from 'node:https'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { certificatePair } from '@drover/test/kit/tls/certificate-pair.ts'
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from 'vitest'
import type { LoopbackRequest } from '../loopback.ts'
import { absolutePath } from '../path.ts'
import { saveEtcdSnapshot } from './save-etcd-snapshot.ts'

const PAGES = randomBytes(200 * 512)
const WITH_CHECKSUM = Buffer.concat([PAGES, createHash('sha256').update(PAGES).digest()])
const CHUNK = 32 * 1024

const line = (bytes: Buffer): string =>
  `${JSON.stringify({ result: { remaining_bytes: '7', blob: bytes.toString('base64'), version: '3.6.12' } })}\n`
const send = (response: ServerResponse, all: Buffer): void => {
  for (let at = 0; at < all.length; at += CHUNK) response.write(line(all.subarray(at, at + CHUNK)))
}
const flipped = (at: number): Buffer => {
  const bytes = Buffer.from(WITH_CHECKSUM)
  bytes.writeUInt8(bytes.readUInt8(at) ^ 1, at)
  return bytes
}

describe('saveEtcdSnapshot', () => {
  const folder = mkdtempSync(join(tmpdir(), 'drover-copy-etcd-'))
  const to = absolutePath(`${folder}/etcd.db`)
  let server: Server
  let handler: RequestListener = () => undefined
  const snapshotRequest = (): LoopbackRequest => ({
    url: `https://127.0.0.1:${String((server.address() as AddressInfo).port)}/v3/maintenance/snapshot`,
    ca: absolutePath(`${folder}/ca.crt`),
    timeoutMs: 1,
    body: '{}',
  })
  const copy = (
    signal = new AbortController().signal,
    onBytes: (bytes: number) => void = () => undefined,
  ): Promise<number> => saveEtcdSnapshot(snapshotRequest(), { to, onBytes }, signal)
  const respondWith = (respond: (response: ServerResponse) => void): void =>
    void (handler = (_request, response) => respond(response))

  beforeAll(async () => {
    const { key, cert } = await certificatePair()
    writeFileSync(`${folder}/ca.crt`, cert)
    server = createServer({ key, cert }, (request, response) => handler(request, response))
    await new Promise<void>((resolve) => void server.listen(0, '127.0.0.1', resolve))
  })
  beforeEach(() => rmSync(to, { force: true }))
  afterEach(() => server.closeAllConnections())
  afterAll(() => {
    server.close()
    rmSync(folder, { recursive: true })
  })

  it('an etcd snapshot is fetched from ::1 when 127.0.0.1 refuses, as in an IPv6 cluster', async () => {
    respondWith((response) => {
      send(response, WITH_CHECKSUM)
      response.end()
    })
    const { port } = server.address() as AddressInfo
    const move = async (address: string): Promise<void> => {
      await new Promise((resolve) => void server.close(resolve))
      await new Promise<void>((resolve) => void server.listen(port, address, resolve))
    }
    await move('::1')
    expect(await copy()).toBe(WITH_CHECKSUM.length)
    await move('127.0.0.1')
  })

  it('writes the exact snapshot bytes with mode 0600, replacing a leftover file', async () => {
    writeFileSync(to, 'left by a crash', { mode: 0o644 })
    respondWith((response) => {
      send(response, WITH_CHECKSUM)
      response.end()
    })
    const progress: number[] = []
    expect(await copy(undefined, (bytes) => void progress.push(bytes))).toBe(WITH_CHECKSUM.length)
    expect(readFileSync(to).equals(WITH_CHECKSUM)).toBe(true)
    expect(statSync(to).mode & 0o7777).toBe(0o600)
    expect([progress.at(0), progress.at(-1)]).toEqual([CHUNK, WITH_CHECKSUM.length])
  })

  it('an etcd snapshot is saved when its lines and checksum arrive split across chunks', async () => {
    respondWith((response) => {
      const text = [
        line(WITH_CHECKSUM.subarray(0, -40)),
        line(WITH_CHECKSUM.subarray(-40, -20)),
        line(WITH_CHECKSUM.subarray(-20)),
      ].join('')
      for (let at = 0; at < text.length; at += 999) response.write(text.slice(at, at + 999))
      response.end()
    })
    expect(await copy()).toBe(WITH_CHECKSUM.length)
  })

  it.each<[string, Buffer]>([
    ['has a bit flipped at its begin', flipped(0)],
    ['has a bit flipped in the middle', flipped(51_200)],
    ['has a bit flipped in its seal', flipped(WITH_CHECKSUM.length - 1)],
    ['lacks its seal', PAGES],
    ['is cut off behind a page', WITH_CHECKSUM.subarray(0, 100 * 512)],
    ['is nothing', Buffer.alloc(0)],
  ])('saving an etcd snapshot fails with snapshot.damaged when the data %s', async (_what, bytes) => {
    respondWith((response) => {
      send(response, bytes)
      response.end()
    })
    await expect(copy()).rejects.toMatchObject({ code: 'snapshot.damaged' })
  })

  it.each<[string, (response: ServerResponse) => void, string]>([
    [
      'refuses',
      (response) =>
        void response.writeHead(503).end('{"code":14,"message":"etcdserver: rpc not supported for learner"}'),
      'etcdserver: rpc not supported for learner',
    ],
    [
      'gives up in the middle',
      (response) => {
        send(response, WITH_CHECKSUM.subarray(0, CHUNK))
        response.end('{"error":{"grpc_code":14,"message":"etcdserver: server stopped"}}\n')
      },
      'etcdserver: server stopped',
    ],
    [
      'dies in the middle',
      (response) => {
        send(response, WITH_CHECKSUM.subarray(0, CHUNK))
        setImmediate(() => response.destroy())
      },
      'aborted',
    ],
    ['answers without words', (response) => void response.writeHead(502).end(), '502'],
    [
      'answers without an end of the line',
      (response) => void response.end('x'.repeat(1_200_000)),
      'too long',
    ],
  ])('saving an etcd snapshot fails with the error etcd.copy when etcd %s', async (_what, respond, words) => {
    respondWith(respond)
    await expect(copy()).rejects.toMatchObject({
      code: 'etcd.copy',
      message: expect.stringContaining(words) as string,
    })
  })

  it('saving an etcd snapshot fails with etcd.copy when it is aborted midway', async () => {
    const step = new AbortController()
    respondWith((response) => {
      send(response, WITH_CHECKSUM.subarray(0, CHUNK))
      setImmediate(() => step.abort())
    })
    await expect(copy(step.signal)).rejects.toMatchObject({ code: 'etcd.copy' })
  })

  it('saving an etcd snapshot fails without connecting when the etcd certificates are missing', async () => {
    await expect(
      saveEtcdSnapshot(
        { ...snapshotRequest(), ca: absolutePath('/nowhere') },
        { to, onBytes: () => undefined },
        new AbortController().signal,
      ),
    ).rejects.toMatchObject({ code: 'etcd.copy' })
    expect(existsSync(to)).toBe(true)
  })
})
