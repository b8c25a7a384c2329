import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { createServer, type Server } from 'node:https'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest'
import { newAuthority, signLeaf } from '../../../../test/kit/k3s-double/src/pki/certificates.ts'
import { newKey } from '../../../../test/kit/k3s-double/src/pki/keys.ts'
import { createHttpClient } from '../host/real/loopback.ts'
import { createKubeApiPoller } from './read-cluster.ts'

const NODES = JSON.stringify({
  kind: 'NodeList',
  items: [{ metadata: { name: 'one' }, status: { conditions: [{ type: 'Ready', status: 'True' }] } }],
})
const NODES_PATH = '/api/v1/nodes?includeObject=None'
const DRAINED_PATH = `${NODES_PATH}&labelSelector=drover%2Fdrained`
const NONE = '{"items":[]}'
const GIVEN_PATH = '/api/v1/nodes?labelSelector=drover%2Fgiven&limit=50'
const DECLARED_OFF_PATH = '/api/v1/nodes?labelSelector=drover%2Fdeclared-off'
type Handler = (response: ServerResponse) => void
const VOTERS_PATH = '/api/v1/nodes?labelSelector=node-role.kubernetes.io%2Fetcd%3Dtrue'
const ok =
  (body: string): Handler =>
  (response) =>
    void response.end(body)

describe('createKubeApiPoller', () => {
  const folder = mkdtempSync(join(tmpdir(), 'drover-cluster-'))
  let server: Server
  let url: string
  let handlers: Record<string, Handler>
  let requests: IncomingMessage[]
  let ca: string
  const read = (): ReturnType<ReturnType<typeof createKubeApiPoller>> =>
    createKubeApiPoller({ url, tls: folder, request: createHttpClient(60_000) })()

  beforeAll(async () => {
    const [authority, clients, key, adminKey] = await Promise.all([
      newAuthority('server-ca'),
      newAuthority('client-ca'),
      newKey(),
      newKey(),
    ])
    ca = authority.certificate
    const cert = await signLeaf(authority, { commonName: 'k3s', use: 'server', names: ['127.0.0.1'] }, key)
    writeFileSync(
      join(folder, 'client-admin.crt'),
      await signLeaf(
        clients,
        { commonName: 'system:admin', organization: 'system:masters', use: 'client' },
        adminKey,
      ),
    )
    writeFileSync(join(folder, 'client-admin.key'), adminKey.pem)
    server = createServer(
      { key: key.pem, cert, ca: clients.certificate, requestCert: true, rejectUnauthorized: true },
      (request, response) => {
        requests.push(request)
        handlers[request.url ?? '']?.(response)
      },
    )
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
    url = `https://127.0.0.1:${String((server.address() as AddressInfo).port)}`
  })
  beforeEach(() => {
    writeFileSync(join(folder, 'server-ca.crt'), ca)
    requests = []
    handlers = {
      '/readyz': ok('ok'),
      [NODES_PATH]: ok(NODES),
      [VOTERS_PATH]: ok(NONE),
      [DRAINED_PATH]: ok(NONE),
      [GIVEN_PATH]: ok(NONE),
      [DECLARED_OFF_PATH]: ok(NONE),
    }
  })
  afterAll(() => {
    server.closeAllConnections()
    server.close()
    rmSync(folder, { recursive: true })
  })

  it("API server polls authenticate with k3s's admin certificate and reuse one connection", async () => {
    const readCluster = createKubeApiPoller({ url, tls: folder, request: createHttpClient(60_000) })
    const first = await readCluster()
    expect(first).toEqual({
      ready: true,
      nodes: [{ name: 'one', ready: true, cordoned: false, version: '', ip: '', given: [] }],
    })
    expect(await readCluster()).toEqual(first)
    expect(new Set(requests.map((request) => request.socket.remotePort)).size).toBe(1)
    expect(requests[1]?.headers.accept).toContain('as=Table')
  })

  it("reports each server's EtcdIsVoter condition and caches it between polls", async () => {
    handlers[VOTERS_PATH] = ok(
      JSON.stringify({
        items: [
          { metadata: { name: 'one' }, status: { conditions: [{ type: 'EtcdIsVoter', status: 'False' }] } },
        ],
      }),
    )
    const readCluster = createKubeApiPoller({ url, tls: folder, request: createHttpClient(60_000) })
    expect(
      [await readCluster(), await readCluster()].map((reading) => reading?.nodes?.[0]?.etcdIsVoter),
    ).toEqual([false, false])
    expect(requests.filter((request) => request.url === VOTERS_PATH)).toHaveLength(1)
  })

  it('flags drained Nodes, querying them on every poll only while a Node is cordoned', async () => {
    const readCluster = createKubeApiPoller({ url, tls: folder, request: createHttpClient(60_000) })
    const times = (): number => requests.filter((request) => request.url === DRAINED_PATH).length
    await readCluster()
    await readCluster()
    expect(times()).toBe(1)
    const items = ['one', 'two'].map((name) => ({ metadata: { name }, spec: { unschedulable: true } }))
    handlers[NODES_PATH] = ok(JSON.stringify({ kind: 'NodeList', items }))
    handlers[DRAINED_PATH] = ok(JSON.stringify({ kind: 'NodeList', items: items.slice(1) }))
    expect((await readCluster())?.nodes?.map(({ drained }) => drained)).toEqual([undefined, true])
    expect(times()).toBe(2)
    handlers[DRAINED_PATH] = ok('no list')
    expect(await readCluster()).toEqual({ ready: true, nodes: null })
  })

  it("flags a Node with Drover's out-of-service taint, and follows it on every poll until the taint is gone", async () => {
    const listing = (taint: object): Handler => {
      const metadata = { name: 'one', labels: { 'drover/declared-off': '1767225600' } }
      const taints = [{ key: 'node.kubernetes.io/out-of-service', effect: 'NoExecute', ...taint }]
      return ok(JSON.stringify({ items: [{ metadata, spec: { taints } }] }))
    }
    const readCluster = createKubeApiPoller({ url, tls: folder, request: createHttpClient(60_000) })
    const isFlagged = async (): Promise<unknown> => (await readCluster())?.nodes?.[0]?.declaredOff
    handlers[DECLARED_OFF_PATH] = listing({ timeAdded: '2026-01-01T00:00:00Z' })
    expect(await isFlagged()).toBe(true)
    handlers[DECLARED_OFF_PATH] = ok('no list')
    expect(await isFlagged()).toBe(true)
    handlers[DECLARED_OFF_PATH] = listing({})
    expect(await isFlagged()).toBeUndefined()
    await readCluster()
    expect(requests.filter((request) => request.url === DECLARED_OFF_PATH)).toHaveLength(3)
    handlers[NODES_PATH] = ok(NODES.replace('True', 'Unknown'))
    handlers[DECLARED_OFF_PATH] = listing({ timeAdded: '2026-01-01T00:00:00Z' })
    expect(await isFlagged()).toBe(true)
  })

  it('the Node labels that Drover set are read page by page and cached until a forced refresh', async () => {
    const page = (name: string, tier: string, more: string): string =>
      JSON.stringify({
        metadata: { continue: more },
        items: [
          { metadata: { name, labels: { tier }, annotations: { 'drover/given': `["tier=${tier}"]` } } },
        ],
      })
    const items = ['one', 'two', 'three'].map((name) => ({ metadata: { name } }))
    handlers[NODES_PATH] = ok(JSON.stringify({ kind: 'NodeList', items }))
    handlers[GIVEN_PATH] = ok(page('one', 'web', 'next/1'))
    handlers[`${GIVEN_PATH}&continue=next%2F1`] = ok(page('two', 'db', ''))
    const readCluster = createKubeApiPoller({ url, tls: folder, request: createHttpClient(60_000) })
    const given = async (refresh = false): Promise<unknown> =>
      (await readCluster(refresh))?.nodes?.map((node) => node.given)
    expect(await given()).toEqual([['tier=web'], [], ['tier=db']])
    handlers[GIVEN_PATH] = ok(page('one', 'api', ''))
    expect(await given()).toEqual([['tier=web'], [], ['tier=db']])
    expect(await given(true)).toEqual([['tier=api'], [], []])
    handlers[GIVEN_PATH] = ok('no list')
    expect(await given(true)).toEqual([['tier=api'], [], []])
  })

  it('Nodes are reported without Drover-managed labels until the first label query succeeds', async () => {
    handlers[GIVEN_PATH] = ok('no list')
    expect((await read())?.nodes?.[0]).not.toHaveProperty('given')
  })

  it("doesn't list Nodes while the API server isn't ready", async () => {
    handlers['/readyz'] = (response) => void response.writeHead(500).end('[-]etcd failed')
    expect(await read()).toEqual({ ready: false, nodes: null })
    expect(requests.map((request) => request.url)).toEqual(['/readyz'])
  })

  it.each<[string, Handler]>([
    ['is refused', (response) => void response.writeHead(403).end('{}')],
    ["returns something that isn't a Node list", ok('<html>')],
    [
      'breaks off',
      (response) =>
        void response.writeHead(200, { 'content-length': '100' }).write('{', () => response.destroy()),
    ],
    ['returns too much data', (response) => void response.end('x'.repeat(9_000_000))],
  ])('reports Nodes as unknown when the list request %s', async (_, answer) => {
    handlers[NODES_PATH] = answer
    expect(await read()).toEqual({ ready: true, nodes: null })
  })

  it('polling the API server returns null when /readyz times out', async () => {
    handlers['/readyz'] = () => undefined
    expect(
      await createKubeApiPoller({ url, tls: folder, request: createHttpClient(60_000) }, 50)(),
    ).toBeNull()
  })

  it('an API server that answers after seconds is ready', async () => {
    handlers['/readyz'] = (response) => void setTimeout(() => response.end('ok'), 2200)
    expect(await read()).toMatchObject({ ready: true, nodes: [{ name: 'one' }] })
  })

  it("rejects a server certificate that the cluster's CA didn't sign", async () => {
    writeFileSync(join(folder, 'server-ca.crt'), (await newAuthority('server-ca')).certificate)
    expect(await read()).toBeNull()
    expect(requests).toEqual([])
  })

  it("returns null when k3s's credentials are missing or the connection is refused", async () => {
    rmSync(join(folder, 'server-ca.crt'))
    expect(await read()).toBeNull()
    writeFileSync(join(folder, 'server-ca.crt'), ca)
    expect(
      await createKubeApiPoller({
        url: 'https://127.0.0.1:1',
        tls: folder,
        request: createHttpClient(60_000),
      })(),
    ).toBeNull()
  })
})
