import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer, type Server } from 'node:https'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { newAuthority, signLeaf } from '../../../../../test/kit/k3s-double/src/pki/certificates.ts'
import { newKey } from '../../../../../test/kit/k3s-double/src/pki/keys.ts'
import { probeEtcdPeer } from './etcd-peer.ts'

const folder = mkdtempSync(join(tmpdir(), 'drover-peer-'))
const fixture: { server?: Server; port: number; delayMs: number } = { port: 0, delayMs: 0 }

beforeAll(async () => {
  const [authority, key] = await Promise.all([newAuthority('etcd-peer-ca'), newKey()])
  const cert = await signLeaf(authority, { commonName: 'etcd-peer', use: 'both', names: ['127.0.0.1'] }, key)
  for (const [file, text] of [
    ['peer-ca.crt', authority.certificate],
    ['peer-server-client.crt', cert],
    ['peer-server-client.key', key.pem],
  ] as const)
    writeFileSync(join(folder, file), text)
  const server = createServer(
    { key: key.pem, cert, ca: authority.certificate, requestCert: true, rejectUnauthorized: true },
    ({ url }, response) =>
      void setTimeout(() => response.writeHead(url === '/raft/probing' ? 200 : 404).end(), fixture.delayMs),
  )
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  Object.assign(fixture, { server, port: (server.address() as AddressInfo).port })
})
afterAll(() => {
  fixture.server?.close().closeAllConnections()
  rmSync(folder, { recursive: true })
})

it('reaches an etcd peer using the peer client certificate', async () =>
  expect(await probeEtcdPeer(`https://127.0.0.1:${String(fixture.port)}`, folder)).toBe(true))

it('reaches a busy etcd peer that accepts the connection and answers late', async () => {
  fixture.delayMs = 1700
  expect(await probeEtcdPeer(`https://127.0.0.1:${String(fixture.port)}`, folder)).toBe(true)
  fixture.delayMs = 0
})

it.each([
  ['nothing listens at its address', 'https://127.0.0.1:1'],
  ['it is no URL', 'nowhere'],
  ['it speaks without TLS', 'http://127.0.0.1:1'],
])('reports an etcd peer as unreachable when %s', async (_what, peer) =>
  expect(await probeEtcdPeer(peer, folder)).toBe(false),
)

it('reports an etcd peer as unreachable when this host has no peer certificate', async () =>
  expect(await probeEtcdPeer(`https://127.0.0.1:${String(fixture.port)}`, join(folder, 'none'))).toBe(false))
