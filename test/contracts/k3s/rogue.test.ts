import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { type ClusterClaim, K3S_LAYOUT } from '@drover/protocol'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { desiredK3sFiles } from '../../../packages/agent/src/core/k3s/install/config-files.ts'
import { makeCertificate } from '../../../packages/coordinator/src/system/tls-certificate.ts'
import { buildFakeK3s } from '../../kit/k3s-double/build.ts'

const SECRETS = { 'server-token': 'the-server-token', 'agent-token': 'the-agent-token' }
const claim = { cluster: 'home', incarnation: 1, seed: 'h-aaaaaaaaaaaaaaaa' } as ClusterClaim

const folder = mkdtempSync(join(tmpdir(), 'drover-rogue-'))
beforeAll(async () => {
  await buildFakeK3s(`${folder}/k3s`, { version: 'v1.36.2+k3s1', node: process.execPath })
})
afterAll(() => rmSync(folder, { recursive: true, force: true }))

/**
 * Starts an impostor at the first server's address. It has its own CA and records each request's path and
 * credentials.
 */
const startRogue = async () => {
  const certificate = await makeCertificate({ names: ['127.0.0.1'] })
  const received: string[] = []
  const server = createServer(
    { key: certificate.keyPem, cert: certificate.certificatePem },
    (request, reply) => {
      const sent = Buffer.from((request.headers.authorization ?? '').slice('Basic '.length), 'base64')
      received.push(`${request.url ?? ''} ${sent.toString()}`.trimEnd())
      reply.statusCode = request.url === '/cacerts' ? 200 : 503
      reply.end(request.url === '/cacerts' ? certificate.certificatePem : '')
    },
  )
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  return {
    received,
    server,
    url: `https://127.0.0.1:${String((server.address() as AddressInfo).port)}`,
  }
}

/**
 * Runs a joining server with the files that Drover writes until k3s exits, and returns the requests that the
 * impostor received.
 */
const joinRogue = async (ca?: string): Promise<readonly string[]> => {
  const root = mkdtempSync(`${folder}/host-`)
  const rogue = await startRogue()
  const config = {
    server: rogue.url,
    'token-file': `${root}${K3S_LAYOUT.serverToken}`,
    'agent-token-file': `${root}${K3S_LAYOUT.agentToken}`,
    'node-name': 'two',
    'node-ip': '127.0.0.1',
  }
  for (const file of desiredK3sFiles({ role: 'server', claim, config, secrets: SECRETS, ca })) {
    mkdirSync(dirname(`${root}${file.path}`), { recursive: true })
    writeFileSync(`${root}${file.path}`, file.text, { mode: file.mode })
  }
  const k3s = spawn(`${folder}/k3s`, ['server'], {
    env: { ...process.env, K3S_DOUBLE_ROOT: root },
    stdio: 'ignore',
  })
  expect(await once(k3s, 'exit')).toEqual([1, null])
  rogue.server.close()
  return rogue.received
}

it('a joining server sends no token to an impostor of the first server', async () => {
  expect(await joinRogue('a'.repeat(64))).toEqual(['/cacerts'])
})

it('without a pinned CA hash, a joining server would send the server token to an impostor', async () => {
  expect(await joinRogue()).toEqual(['/cacerts', '/v1-k3s/server-bootstrap server:the-server-token'])
})
