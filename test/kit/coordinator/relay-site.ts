import { once } from 'node:events'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import { PassThrough } from 'node:stream'
import type { ToAgentBody } from '@drover/protocol'
import { bridge } from '@drover/protocol/relay'
import { onTestFinished } from 'vitest'
import type { HostReader } from '../../../packages/agent/src/host/host.ts'
import { openStream } from '../../../packages/agent/src/main/relay.ts'
import { createClient } from '../../../packages/cli/src/client/client.ts'
import { loginDetailsOf } from '../../../packages/coordinator/src/system/login-details.ts'
import { edgeSpecOf, ManyClusters } from './many-clusters.ts'

/** The files in /etc/drover that the Drover agent reads for each stream. */
export type HostFiles = { policy: object | null; veto: boolean }

const hostWith = (files: HostFiles): HostReader =>
  ({
    files: {
      stat: async () => files.policy && { kind: 'file', uid: 0, mode: 0o600, bytes: 1 },
      read: async () => Buffer.from(JSON.stringify(files.policy)),
      has: async () => files.veto,
    },
  }) as unknown as HostReader

/**
 * Serves a test coordinator's API and relay on a port, and answers `relay.open` with the Drover agent's own
 * code.
 */
export const serveRelay = async (fleet: ManyClusters, files: HostFiles) => {
  const { app, context, hub, handlers } = fleet.coordinator
  app.server.on('upgrade', context.relay.handleUpgrade)
  await app.listen({ host: '127.0.0.1', port: 0 })
  onTestFinished(context.relay.stop)
  const url = `https://127.0.0.1:${String((app.server.address() as AddressInfo).port)}`
  const { pin, key } = loginDetailsOf(context.settings, context.keys)
  for (const session of hub.sessions()) {
    const { send } = session
    const answer = async (body: ToAgentBody<'relay.open'>): Promise<void> => {
      // The test's server can't have the API's fixed port, so it stands in for both targets.
      const failure = await openStream(hostWith(files), { ...body, target: 'ssh', url, pin })
      await handlers['relay.opened'](session, { re: body.id, failure }, { id: '', waitedMs: 0 })
    }
    Object.assign(session, {
      send: (t: string, body: never) => (t === 'relay.open' ? answer(body) : send(t, body)),
    })
  }
  const profileOf = (token: string) => ({ version: 1 as const, url, pin, key, token })
  const clientOf = (token: string) =>
    createClient(profileOf(token), { err: () => undefined, sleep: async () => undefined })
  return { url, profileOf, clientOf }
}

/**
 * Two clusters of which `edge-1` allows the relay, a TCP server as its target, and a token with the ssh
 * right.
 */
export const startRelaySite = async (
  onConnection: (socket: Socket) => void = (socket) => void socket.pipe(socket),
) => {
  const fleet = await ManyClusters.enrol(2)
  onTestFinished(() => fleet.coordinator.remove())
  fleet.write('edge-1.yaml', edgeSpecOf('edge-1', 'relay: true'))
  await fleet.apply('--canary', '0', '--wave-size', '100%', '--wait')
  const sockets = new Set<Socket>()
  const target = createServer({ allowHalfOpen: true }, (socket) => {
    sockets.add(socket.on('error', () => undefined).once('close', () => sockets.delete(socket)))
    onConnection(socket)
  })
  await once(target.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => {
    target.close()
    for (const socket of sockets) socket.destroy()
  })
  const policy = { version: 1, relay: { ssh: true, ssh_port: (target.address() as AddressInfo).port } }
  const files: HostFiles = { policy, veto: false }
  const served = await serveRelay(fleet, files)
  const createToken = async (...flags: readonly string[]) =>
    JSON.parse((await fleet.cli(['token', 'create', ...flags, '-o', 'json'])).out) as {
      token: string
      access: { id: string }
    }
  const login = await createToken('--role', 'viewer', '--ssh', '--for', '1h')
  const open = async (token = login.token, host = 'edge-1-host') => {
    const input = new PassThrough()
    const output = new PassThrough()
    const ended = bridge(await served.clientOf(token).relay(host, 'ssh'), { input, output })
    return { input, output, ended }
  }
  return { ...served, fleet, files, sockets, target, login, createToken, open }
}
