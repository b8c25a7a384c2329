import { createHash, randomBytes } from 'node:crypto'
import { once } from 'node:events'
import type { IncomingMessage } from 'node:http'
import { createServer as createHttpsServer, get } from 'node:https'
import { buffer, text } from 'node:stream/consumers'
import { attachToRelay } from '@drover/protocol/relay'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { connectTls } from '../../packages/cli/src/client/connect.ts'
import { writeProfile } from '../../packages/cli/src/client/profile.ts'
import { startForwarder } from '../../packages/cli/src/direct/forwarder.ts'
import { routeAdvice } from '../../packages/cli/src/direct/get-kubeconfig.ts'
import {
  clusterFolderOf,
  fleetFolderOf,
  readKnownServers,
  saveMembers,
} from '../../packages/cli/src/direct/known-fleet.ts'
import { saveAccess } from '../../packages/cli/src/direct/kubectl-access.ts'
import { checkServers, describeCheck } from '../../packages/cli/src/direct/server-link.ts'
import { STREAM_LIMITS } from '../../packages/coordinator/src/core/relay.ts'
import { useEmptyConfig } from '../kit/cli/api-servers.ts'
import { edgeSpecOf } from '../kit/coordinator/many-clusters.ts'
import { serveRelay, startRelaySite } from '../kit/coordinator/relay-site.ts'
import {
  copyDatabaseManually,
  restartAsTakeover,
  restoreDatabaseBackup,
} from '../kit/coordinator/restore-backup.ts'
import { freePort } from '../kit/free-port.ts'
import { createTestCa } from '../kit/tls/test-ca.ts'

const WAIT = { timeout: 20_000 }
const sha256 = (bytes: Uint8Array): string => createHash('sha256').update(bytes).digest('hex')

type Site = Awaited<ReturnType<typeof startRelaySite>>
const expectNoStreams = ({ fleet, sockets }: Site) =>
  vi.waitFor(
    () => expect([fleet.coordinator.context.relay.streams().length, sockets.size]).toEqual([0, 0]),
    WAIT,
  )

describe('a stream', () => {
  it('carries bytes both ways, passes the end of input on, is audited, and leaves no socket', async () => {
    const site = await startRelaySite(
      (socket) =>
        void buffer(socket.iterator({ destroyOnReturn: false })).then((bytes) => socket.end(sha256(bytes))),
    )
    const { input, output, ended } = await site.open()
    const bytes = randomBytes(3_000_000)
    input.end(bytes)
    expect([await text(output), await ended]).toEqual([sha256(bytes), true])
    await expectNoStreams(site)
    expect((await site.fleet.cli(['get', 'audit'])).out).toContain('opened a stream to sshd on edge-1-host')
  })

  it("to an sshd that penalises 127.0.0.1 is refused with the remedy, and doesn't try another source", async () => {
    const sources: unknown[] = []
    const site = await startRelaySite((socket) => {
      sources.push(socket.remoteAddress)
      socket.end('Not allowed at this time\r\n')
    })
    await expect(site.open()).rejects.toThrow('PerSourcePenaltyExemptList 127.0.0.1')
    expect(sources).toEqual(['127.0.0.1'])
    await expectNoStreams(site)
  })

  it('stops the sender for a reader that has stalled, while other streams go on, and then delivers everything', async () => {
    const site = await startRelaySite()
    const stalled = await site.open()
    const chunk = randomBytes(1_000_000)
    for (let count = 0; count < 50; count += 1) stalled.input.write(chunk)
    await vi.waitFor(() => expect([...site.sockets][0]?.isPaused()).toBe(true), WAIT)
    const other = await site.open()
    other.input.end('hello')
    expect(await text(other.output)).toBe('hello')
    expect(stalled.input.writableLength).toBeGreaterThan(0)
    stalled.input.end()
    expect((await buffer(stalled.output)).length).toBe(50 * chunk.length)
    await expectNoStreams(site)
  })

  it.each(['client', 'target'])('leaves no socket when the %s disappears', async (side) => {
    const site = await startRelaySite()
    const { input, output, ended } = await site.open()
    input.write('hello')
    await once(output, 'data')
    expect(site.sockets.size).toBe(1)
    if (side === 'client') input.destroy()
    else for (const socket of site.sockets) socket.resetAndDestroy()
    await ended
    await expectNoStreams(site)
  })

  it.each<[string, (site: Site) => Promise<unknown> | void]>([
    ['its token is revoked', ({ fleet, login }) => fleet.cli(['delete', 'token', login.access.id])],
    ['its token expires', ({ fleet }) => fleet.coordinator.clock.advance(3_600_000)],
    [
      'the spec turns the relay off',
      ({ fleet }) => fleet.cli(['apply', '-f', fleet.write('off.yaml', edgeSpecOf('edge-1')), '--yes']),
    ],
  ])('is cut when %s', async (_, end) => {
    const site = await startRelaySite()
    const { ended } = await site.open()
    await end(site)
    expect(await ended).toBe(false)
    await expectNoStreams(site)
  })

  it('has tickets that work once, and not for long', async () => {
    const site = await startRelaySite()
    const ticketOf = async () =>
      (await site.clientOf(site.login.token).call('relay.ssh', { params: { name: 'edge-1-host' } })).ticket
    const statusOf = async (ticket: string) => {
      const socket = await connectTls(site.profileOf(''), 5_000)
      onTestFinished(() => void socket.destroy())
      return (await attachToRelay(socket, { url: site.url, ticket })).response.statusCode
    }
    const used = await ticketOf()
    const late = await ticketOf()
    expect([await statusOf(used), await statusOf(used), await statusOf(site.login.token)]).toEqual([
      101, 401, 401,
    ])
    site.fleet.coordinator.clock.advance(30_000)
    expect(await statusOf(late)).toBe(401)
    await vi.waitFor(() => expect(site.sockets.size).toBe(1), WAIT)
  })
})

describe('refusals', () => {
  it("need the spec, the host's policy, the ssh right and the token's cluster", async () => {
    const { open, files, fleet, createToken, target, ...site } = await startRelaySite()
    await expect(open(undefined, 'edge-2-host')).rejects.toThrow("the spec of edge-2 doesn't allow the relay")
    await expect(open(fleet.admin)).rejects.toThrow('needs a token with the ssh right')
    const { token: scoped } = await createToken('--role', 'admin', '--ssh', '--cluster', 'edge-2')
    await expect(open(scoped)).rejects.toThrow('your token is only for cluster edge-2')
    await expect(site.clientOf(scoped).relay('edge-1-host', 'api')).rejects.toThrow('only for cluster edge-2')
    const byOperator = await fleet.cli(
      ['token', 'create', '--role', 'viewer', '--ssh'],
      await fleet.coordinator.token('operator'),
    )
    expect(byOperator.err).toContain('only an admin, or a token with the ssh right')

    target.close()
    await expect(open()).rejects.toThrow('nothing accepts connections on 127.0.0.1')
    files.veto = true
    await expect(open()).rejects.toThrow('/etc/drover/VETO exists')
    Object.assign(files, { veto: false, policy: null })
    await expect(open()).rejects.toThrow("/etc/drover/policy.json doesn't set relay.ssh to true")
    await fleet.disconnect('edge-1')
    await expect(open()).rejects.toThrow("edge-1-host isn't connected")
    expect(fleet.coordinator.context.relay.streams()).toEqual([])
  })

  it("name the host's limit, which a closed stream frees", async () => {
    const { open, fleet } = await startRelaySite()
    const { relay } = fleet.coordinator.context
    const owner = { token: 'other', host: 'edge-1-host', mayStayOpen: () => true }
    const [first] = Array.from({ length: STREAM_LIMITS.perHost + STREAM_LIMITS.extraForSsh }, () =>
      relay.create(owner),
    )
    await expect(open()).rejects.toThrow('edge-1-host has reached its limit of 104 open streams')
    first?.close()
    await open()
  })

  it.each(['a database restore', 'a takeover'])('last until an admin has confirmed %s', async (kind) => {
    const { fleet, files, login } = await startRelaySite()
    if (kind === 'a takeover') await restartAsTakeover(fleet)
    else await restoreDatabaseBackup(fleet, await copyDatabaseManually(fleet))
    for (const { name } of fleet.sites) await fleet.connect(name)
    const client = (await serveRelay(fleet, files)).clientOf(login.token)
    await expect(client.relay('edge-1-host', 'ssh')).rejects.toThrow('see drover recovery')
    await fleet.step(600_000)
    expect(await fleet.cli(['recovery', 'confirm', '--yes'])).toMatchObject({ code: 0 })
    ;(await client.relay('edge-1-host', 'ssh')).terminate()
  })
})

it("kubectl's forwarder uses the relay when it has no direct route, and says why that fails", async () => {
  const ca = await createTestCa()
  const api = createHttpsServer(await ca.issue('kubernetes'), (_request, response) => response.end('edge-1'))
  const { fleet, profileOf, files } = await startRelaySite((socket) => void api.emit('connection', socket))
  useEmptyConfig()
  const profile = profileOf(await fleet.coordinator.token('viewer'))
  writeProfile(profile)
  const folder = clusterFolderOf(fleetFolderOf(profile), 'edge-1')
  const server = {
    name: 'edge-1-host',
    isServer: true,
    urls: [`https://127.0.0.1:${String(await freePort())}`],
    relay: true,
  } as const
  const user = { ...(await ca.issue('admin')), expiresAt: Date.now() + 3_600_000, renew: '' }
  const port = await freePort()
  saveAccess(folder, { port, ca: ca.pem, users: { user } }, ['drover'])
  saveMembers(folder, [server])

  files.veto = true
  const [refused] = await checkServers(readKnownServers(folder), { ca: ca.pem, ...user })
  expect(describeCheck(refused.check)).toMatch(
    /^unreachable: connection refused; through the relay: edge-1-host denies the stream/,
  )
  expect(routeAdvice('edge-1', [refused])).toMatch(/already on.*drover status edge-1/)
  expect(routeAdvice('edge-1', [{ name: server.name, urls: server.urls }])).toContain('add relay: true')

  files.veto = false
  onTestFinished((await startForwarder(folder, Date.now)).stop)
  const [response] = (await once(
    get({ host: '127.0.0.1', port, ca: ca.pem, servername: 'kubernetes', agent: false }),
    'response',
  )) as [IncomingMessage]
  expect(await text(response)).toBe('edge-1')
})
