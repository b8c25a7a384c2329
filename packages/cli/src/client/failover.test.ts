import { once } from 'node:events'
import type { RequestListener } from 'node:http'
import { createServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import { Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import { makeTestCertificate } from '@drover/test/kit/cli/certificate.ts'
import { freePort } from '@drover/test/kit/free-port.ts'
import { expect, it, onTestFinished } from 'vitest'
import { createClient } from './client.ts'
import type { Profile } from './profile.ts'

const certificate = await makeTestCertificate()

const serve = async (handler: RequestListener): Promise<string> => {
  const server = createServer({ key: certificate.keyPem, cert: certificate.certificatePem }, handler)
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  return `https://127.0.0.1:${String((server.address() as AddressInfo).port)}`
}

const serveActive = async (...others: readonly string[]) => {
  const requests: string[] = []
  const url = await serve((request, response) => {
    void text(request).then((body) => {
      requests.push(`${request.method ?? ''} ${body}`.trim())
      response.setHeader('drover-coordinators', [url, ...others].join(' '))
      response.end(request.method === 'GET' ? '[]' : '{"revoked":"a"}')
    })
  })
  return { url, requests }
}

const serveStandby = (...listed: readonly string[]): Promise<string> =>
  serve((_request, response) =>
    response.writeHead(503, { 'drover-standby': 'standby', 'drover-coordinators': listed.join(' ') }).end(),
  )

const clientOf = (url: string, urls?: readonly string[]) => {
  const saved: Profile[] = []
  const notices: string[] = []
  const profile: Profile = {
    version: 1,
    url,
    pin: certificate.pin,
    key: 'drvk1_a',
    token: 'drvp1_a',
    ...(urls && { urls }),
  }
  const hooks = {
    err: (line: string) => notices.push(line),
    sleep: async () => undefined,
    onUrlsChange: (next: Profile) => saved.push(next),
  }
  return { client: createClient(profile, hooks), saved, notices }
}

const REVOKE = { query: {}, params: { id: 'a' } }

it('follows a standby to the active coordinator, and saves all addresses', async () => {
  const active = await serveActive('https://127.0.0.1:1', 'not-a-url')
  const standby = await serveStandby(active.url)
  const { client, saved } = clientOf(standby)
  await client.call('token.revoke', REVOKE)
  expect(active.requests).toEqual(['DELETE'])
  expect(saved).toMatchObject([{ url: standby, urls: [active.url, 'https://127.0.0.1:1'] }])
})

it('repeats a read that was cut off, but not a change', async () => {
  const active = await serveActive()
  const dying = await serve((request) => request.socket.destroy())
  await expect(
    clientOf(dying, [dying, active.url]).client.call('token.revoke', REVOKE),
  ).rejects.toMatchObject({
    remedy: expect.stringContaining('may have received the request') as string,
  })
  expect(await clientOf(dying, [dying, active.url]).client.call('host.list')).toEqual([])
  expect(active.requests).toEqual(['GET'])
})

it('sends a file only to the active coordinator', async () => {
  const active = await serveActive()
  const standby = await serveStandby()
  const ask = {
    params: { sha256: 'a'.repeat(64) },
    query: { name: 'k3s', kind: 'k3s', version: 'v1', arch: 'amd64' },
  } as const
  const file = { data: Readable.from(['data']), size: 4 }
  await clientOf(standby, [standby, active.url])
    .client.upload('artifact.import', ask, file)
    .catch(() => undefined)
  expect(active.requests).toEqual(['GET', 'PUT data'])
})

it('waits for a takeover, and then names every address', async () => {
  const dead = `https://127.0.0.1:${String(await freePort())}`
  const { client, notices } = clientOf(dead, [dead])
  await expect(client.call('host.list')).rejects.toThrow(
    `no coordinator is active: can't reach the coordinator at ${dead}`,
  )
  expect(notices).toEqual(['waiting for a coordinator to take over\n'])
})
