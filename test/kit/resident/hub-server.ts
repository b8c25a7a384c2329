import { createServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import {
  type ToAgentBody,
  type ToCoordinatorBody,
  TO_COORDINATOR_SCHEMAS,
  type ToAgentName,
  type ToCoordinatorName,
} from '@drover/protocol'
import {
  generateSigningPair,
  formatPublicKey,
  signingKeyFromSeed,
  type SigningKey,
} from '@drover/protocol/node'
import {
  createHub,
  HTTP_SERVER_LIMITS,
  type Hub,
  type HubSession,
} from '../../../packages/coordinator/src/fleet/hub/index.ts'
import {
  makeCertificate,
  type Certificate,
} from '../../../packages/coordinator/src/system/tls-certificate.ts'
import { createTestRegistry, type TestRegistry } from '../wire/registry.ts'

/** One message that an agent sent. */
export type ReceivedMessage = {
  [T in ToCoordinatorName]: { t: T; body: ToCoordinatorBody<T>; nodeId: string }
}[ToCoordinatorName]

/** The agent-facing part of a coordinator: the real session hub and message schemas, over TLS on loopback. */
export type TestHubServer = {
  readonly url: string
  readonly pin: string
  readonly key: SigningKey
  /** Pass this to `startTestHubServer` to restart the same coordinator. */
  readonly identity: HubServerIdentity
  readonly registry: TestRegistry
  readonly received: ReceivedMessage[]
  readonly opened: HubSession[]
  /** The content of an agent config file that points to this coordinator. */
  readonly agentJson: string
  /** Called before a message counts as stored. If it throws, the message isn't acknowledged. */
  readonly onMessage: { store: (message: ReceivedMessage) => Promise<void> }
  /** Called when a session opens. */
  readonly onOpen: { call: (session: HubSession) => void }
  readonly send: <T extends ToAgentName>(t: T, body: ToAgentBody<T>) => Promise<void>
  readonly stop: () => Promise<void>
}

/** The key, certificate and port that identify a coordinator across restarts. */
export type HubServerIdentity = {
  readonly seed: string
  readonly certificate: Certificate
  readonly port: number
}

/** Starts a hub server, with a new identity unless one is given. Resolves once it is listening. */
export const startTestHubServer = async (
  address = '127.0.0.1',
  identity?: HubServerIdentity,
): Promise<TestHubServer> => {
  const seed = identity === undefined ? generateSigningPair().secret : Buffer.from(identity.seed, 'base64url')
  const key = signingKeyFromSeed(seed)
  const certificate = identity?.certificate ?? (await makeCertificate({ names: [address] }))
  const server = createServer({
    ...HTTP_SERVER_LIMITS,
    key: certificate.keyPem,
    cert: certificate.certificatePem,
    minVersion: 'TLSv1.3',
  })
  await new Promise<void>((resolve) => server.listen(identity?.port ?? 0, address, resolve))
  const { port } = server.address() as AddressInfo
  const url = `https://${address}:${String(port)}`
  const recorder: Recorder = {
    registry: createTestRegistry(),
    received: [],
    opened: [],
    onMessage: { store: () => Promise.resolve() },
    onOpen: { call: () => undefined },
  }
  const hub = hubOf({ key, pin: certificate.pin, url }, recorder)
  server.on('upgrade', hub.handleUpgrade)
  return {
    ...recorder,
    url,
    pin: certificate.pin,
    key,
    identity: { seed: Buffer.from(seed).toString('base64url'), certificate, port },
    agentJson: JSON.stringify({ urls: [url], key: formatPublicKey(key.publicKey), pin: certificate.pin }),
    send: async (t, body) => {
      await recorder.opened.at(-1)?.send(t, body)
    },
    stop: async () => {
      hub.stop()
      await new Promise<void>((resolve) => {
        server.close(() => resolve())
        server.closeAllConnections()
      })
    },
  }
}

type Recorder = Pick<TestHubServer, 'registry' | 'received' | 'opened' | 'onMessage' | 'onOpen'>

const hubOf = (self: Pick<TestHubServer, 'key' | 'pin' | 'url'>, recorder: Recorder): Hub => {
  const take =
    <T extends ToCoordinatorName>(t: T) =>
    async (session: HubSession, body: ToCoordinatorBody<T>): Promise<void> => {
      const message = { t, body, nodeId: session.nodeId } as ReceivedMessage
      await recorder.onMessage.store(message)
      recorder.received.push(message)
    }
  return createHub({
    identity: {
      key: self.key,
      tlsPins: [self.pin],
      behindProxy: false,
      bootId: '00000000-0000-4000-8000-00000000c00d',
    },
    monotonic: () => performance.now(),
    handshake: {
      decide: recorder.registry.decide,
      offer: () => ({ endpoints: [self.url], epoch: 3, serverTime: Date.now() }),
    },
    messages: TO_COORDINATOR_SCHEMAS,
    handlers: {
      heartbeat: take('heartbeat'),
      facts: take('facts'),
      nodes: take('nodes'),
      inventory: take('inventory'),
      report: take('report'),
      'logs.chunk': take('logs.chunk'),
      'logs.found': take('logs.found'),
      probed: take('probed'),
      'paths.listening': take('paths.listening'),
      'paths.probed': take('paths.probed'),
      'audit.heads': take('audit.heads'),
      'cluster.inspected': take('cluster.inspected'),
      'usage.report': take('usage.report'),
    },
    policy: { classes: { inventory: 'inventory', 'logs.chunk': 'log' } },
    events: {
      onOpen: (session) => {
        recorder.opened.push(session)
        recorder.onOpen.call(session)
      },
    },
  })
}
