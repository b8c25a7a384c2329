import { createServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import * as z from 'zod'
import { generateSigningPair, signingKeyFromSeed, type SigningKey } from '@drover/protocol/node'
import {
  createHub,
  HTTP_SERVER_LIMITS,
  type DuplicateSession,
  type Hub,
  type HubLimits,
  type HubSession,
  type RejectedConnection,
} from '../../../packages/coordinator/src/fleet/hub/index.ts'
import {
  makeCertificate,
  type Certificate,
} from '../../../packages/coordinator/src/system/tls-certificate.ts'
import { createTestRegistry, type TestRegistry } from './registry.ts'

/** The message schemas that the wire test coordinator accepts: a heartbeat, a free-form note, and logs. */
export const TEST_MESSAGES = {
  heartbeat: z.strictObject({ n: z.int() }),
  note: z.unknown(),
  logs: z.strictObject({ lines: z.array(z.string()) }),
} as const

/** A message that a handler received. */
export type Received = { nodeId: string; t: string; body: unknown; id: string }

/** A session hub behind a real HTTPS server on loopback, which records all its messages and events. */
export type WireCoordinator = {
  url: string
  port: number
  pin: string
  key: SigningKey
  certificate: Certificate
  hub: Hub
  registry: TestRegistry
  received: Received[]
  opened: HubSession[]
  closed: { nodeId: string; code: number }[]
  turnedAway: RejectedConnection[]
  duplicates: DuplicateSession[]
  acked: string[]
  /** Handlers await this before their message counts as stored. */
  gate: { wait: () => Promise<void> }
  stop: () => Promise<void>
}

/** Overrides for the generated keys and default limits. */
export type WireCoordinatorOptions = {
  key?: SigningKey
  certificate?: Certificate
  registry?: TestRegistry
  policy?: Partial<HubLimits>
  port?: number
  headersTimeout?: number
  maxHeadersCount?: number
}

/** Starts a wire test coordinator, and resolves once it is listening. */
export const startWireCoordinator = async (
  options: WireCoordinatorOptions = {},
): Promise<WireCoordinator> => {
  const key = options.key ?? signingKeyFromSeed(generateSigningPair().secret)
  const certificate = options.certificate ?? (await makeCertificate({ names: ['127.0.0.1', 'localhost'] }))
  const registry = options.registry ?? createTestRegistry()
  const recorded = {
    received: [],
    opened: [],
    closed: [],
    turnedAway: [],
    duplicates: [],
    acked: [],
  } as Recorded
  const gate = { wait: async (): Promise<void> => Promise.resolve() }
  const server = createServer({
    ...HTTP_SERVER_LIMITS,
    ...(options.headersTimeout === undefined
      ? {}
      : { headersTimeout: options.headersTimeout, connectionsCheckingInterval: 50 }),
    key: certificate.keyPem,
    cert: certificate.certificatePem,
    minVersion: 'TLSv1.3',
  })
  server.maxHeadersCount = options.maxHeadersCount ?? null
  const port = await listen(server, options.port ?? 0)
  const url = `https://127.0.0.1:${String(port)}`
  const record = async (
    session: HubSession,
    t: string,
    message: { body: unknown; id: string },
  ): Promise<void> => {
    await gate.wait()
    recorded.received.push({ nodeId: session.nodeId, t, ...message })
  }
  const hub = createHub({
    identity: {
      key,
      tlsPins: [certificate.pin],
      behindProxy: false,
      bootId: '00000000-0000-4000-8000-00000000c00d',
    },
    monotonic: () => performance.now(),
    handshake: {
      decide: registry.decide,
      offer: () => ({ endpoints: [url], epoch: 3, serverTime: Date.now() }),
    },
    messages: TEST_MESSAGES,
    handlers: {
      heartbeat: async (session, body, { id }) => record(session, 'heartbeat', { body, id }),
      note: async (session, body, { id }) => record(session, 'note', { body, id }),
      logs: async (session, body, { id }) => record(session, 'logs', { body, id }),
    },
    policy: { classes: { logs: 'log' }, ...options.policy },
    events: {
      onOpen: (session) => recorded.opened.push(session),
      onClose: (session, code) => recorded.closed.push({ nodeId: session.nodeId, code }),
      onRejected: (away) => recorded.turnedAway.push(away),
      onDuplicate: (duplicate) => recorded.duplicates.push(duplicate),
      onAck: (_session, ids) => recorded.acked.push(...ids),
    },
  })
  server.on('upgrade', hub.handleUpgrade)
  const stop = async (): Promise<void> => {
    hub.stop()
    await new Promise<void>((resolve) => {
      server.close(() => resolve())
      server.closeAllConnections()
    })
  }
  return { url, port, pin: certificate.pin, key, certificate, hub, registry, ...recorded, gate, stop }
}

type Recorded = Pick<
  WireCoordinator,
  'received' | 'opened' | 'closed' | 'turnedAway' | 'duplicates' | 'acked'
>

const listen = async (server: ReturnType<typeof createServer>, port: number): Promise<number> => {
  await new Promise<void>((resolve) => {
    server.listen(port, '127.0.0.1', resolve)
  })
  return (server.address() as AddressInfo).port
}
