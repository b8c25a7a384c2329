import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer, type Server } from 'node:https'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import {
  AGENT_CAPABILITY,
  DEFAULT_REPORTED_FACTS,
  encodeCapabilityLevel,
  type HostId,
  type NodeListReport,
} from '@drover/protocol'
import { hostIdOf, formatToken } from '@drover/protocol/node'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { readAgentConfig } from '../../../packages/agent/src/config.ts'
import { createKubeApiPoller, type KubeApiPoller } from '../../../packages/agent/src/facts/read-cluster.ts'
import { createHttpClient } from '../../../packages/agent/src/host/real/loopback.ts'
import { openEnrolmentStore } from '../../../packages/agent/src/resident/state/link-store.ts'
import { openNodeKeys } from '../../../packages/agent/src/resident/state/node-keys.ts'
import { createPathProber } from '../../../packages/agent/src/resident/probing/path-prober.ts'
import { type AgentDaemon, startAgentDaemon } from '../../../packages/agent/src/resident/run-resident.ts'
import type { HubHandler, HubSession } from '../../../packages/coordinator/src/fleet/hub/index.ts'
import { applyChanges } from '../../../packages/coordinator/src/fleet/state/apply-changes.ts'
import { buildPlannerView } from '../../../packages/coordinator/src/fleet/state/planner-view.ts'
import { startTestCoordinator, type TestCoordinator } from '../../kit/coordinator/coordinator.ts'
import { enrolHost, makeScriptedHost } from '../../kit/coordinator/scripted-host.ts'
import { loopbackHost } from '../../kit/resident/loopback-host.ts'
import { NO_HEALTH_CHECKS } from '../../kit/resident/no-health-checks.ts'
import { newAuthority, signLeaf } from '../../kit/k3s-double/src/pki/certificates.ts'
import { newKey } from '../../kit/k3s-double/src/pki/keys.ts'
import {
  type TestHubServer,
  type ReceivedMessage,
  startTestHubServer,
} from '../../kit/resident/hub-server.ts'
import { eventually } from '../../kit/wire/eventually.ts'
import { DEFAULT_HELLO_FACTS } from '../../kit/wire/identity.ts'

const NODE_COUNT = 1_200
const nameOf = (index: number): string => `node-${String(index)}-`.padEnd(253, 'x')
const K3S = {
  role: 'server',
  state: 'active',
  wasActive: true,
  current: true,
  incarnation: 1,
  restarts: 0,
  lastFatal: null,
} as const
const BARE = { value: { facts: DEFAULT_REPORTED_FACTS, cluster: null }, seenAt: 0 }
const COLUMNS = ['Name', 'Status', 'Roles', 'Age', 'Version', 'Internal-IP'].map((name) => ({ name }))

/**
 * A real agent reads an API server over TLS and reports over the real wire protocol to a real coordinator's
 * session handlers.
 */
describe('a server that reports 1,200 nodes with maximum-length names', () => {
  let folder: string
  let api: Server
  let readCluster: KubeApiPoller
  let notReady: ReadonlySet<number>
  let half: TestHubServer
  let coordinator: TestCoordinator
  let residents: AgentDaemon[]
  let session: HubSession | null
  let server: HostId

  const startApi = async (): Promise<void> => {
    const [authority, clients, key, adminKey] = await Promise.all([
      newAuthority('server-ca'),
      newAuthority('client-ca'),
      newKey(),
      newKey(),
    ])
    const cert = await signLeaf(authority, { commonName: 'k3s', use: 'server', names: ['127.0.0.1'] }, key)
    writeFileSync(join(folder, 'server-ca.crt'), authority.certificate)
    writeFileSync(
      join(folder, 'client-admin.crt'),
      await signLeaf(
        clients,
        { commonName: 'system:admin', organization: 'system:masters', use: 'client' },
        adminKey,
      ),
    )
    writeFileSync(join(folder, 'client-admin.key'), adminKey.pem)
    api = createServer(
      { key: key.pem, cert, ca: clients.certificate, requestCert: true },
      (request, response) => {
        const rows = Array.from({ length: NODE_COUNT }, (_, index) => ({
          cells: [
            nameOf(index),
            notReady.has(index) ? 'NotReady' : 'Ready',
            '<none>',
            '5m',
            'v1.36.2+k3s1',
            '10.0.0.1',
          ],
        }))
        if (request.url?.includes('drover%2Fgiven') === true) return void response.end('{"items":[]}')
        response.end(
          request.url === '/readyz'
            ? 'ok'
            : JSON.stringify({ kind: 'Table', columnDefinitions: COLUMNS, rows }),
        )
      },
    )
    await new Promise<void>((resolve) => api.listen(0, '127.0.0.1', resolve))
    readCluster = createKubeApiPoller({
      request: createHttpClient(60_000),
      url: `https://127.0.0.1:${String((api.address() as AddressInfo).port)}`,
      tls: folder,
    })
  }
  const startAgent = async (): Promise<void> => {
    const config = readAgentConfig(join(folder, 'agent.json'))
    const keys = openNodeKeys(join(folder, 'keys'))
    server = hostIdOf(keys.node.publicKey) as HostId
    residents.push(
      await startAgentDaemon({
        link: {
          coordinator: { urls: config.urls, pin: config.pin, key: config.coordinator },
          keys: { node: keys.node, sealPub: keys.seal.publicKey },
          store: openEnrolmentStore({
            record: join(folder, 'enrolment.json'),
            token: join(folder, 'join-token'),
            coordinator: config.coordinator,
          }),
          times: { retry: () => 20 },
        },
        hello: async () => ({ ...DEFAULT_HELLO_FACTS, takes: [encodeCapabilityLevel(AGENT_CAPABILITY)] }),
        queries: {
          usage: async () => null,
          inspect: async () => ({ report: null, error: 'there is no cluster' }),
          watch: { renew: () => undefined, onLink: () => undefined },
          logs: {
            read: async () => ({ code: 0, stdout: '', stderr: '', timedOut: false }),
            list: async () => null,
            lines: async () => ({ end: 'complete', stderr: '' }),
            tail: async () => null,
            keepsJournal: () => true,
          },
          paths: createPathProber(loopbackHost()),
          heads: { keep: async () => undefined, read: async () => [] },
        },
        orders: () => ({
          submit: async () => undefined,
          acknowledge: () => undefined,
          pending: () => [],
          open: () => 0,
          start: () => undefined,
          stop: () => undefined,
        }),
        facts: () => ({
          read: async () => ({
            facts: { ...DEFAULT_REPORTED_FACTS, k3s: K3S },
            cluster: await readCluster(),
          }),
          stop: () => undefined,
        }),
        health: () => NO_HEALTH_CHECKS,
        collect: async () => ({ sections: {}, failed: {} }),
        output: { onLink: () => undefined, log: () => undefined },
      }),
    )
  }
  /** Creates one cluster with the agent's host and 1,200 more hosts that are named after the nodes. */
  const startCoordinator = async (): Promise<void> => {
    coordinator = await startTestCoordinator()
    const { state } = coordinator.context
    const first = makeScriptedHost({ name: 'server', ip: '10.0.0.1' })
    await enrolHost(coordinator, first)
    const row = state.hosts.get(first.id)
    if (row === undefined) throw new Error('not enrolled')
    const ids = Array.from(
      { length: NODE_COUNT },
      (_, index) => `h-${String(index).padStart(16, '0')}` as HostId,
    )
    const members = ids.map((id, index) => ({ ...row, id, name: nameOf(index), facts: BARE }))
    for (const id of ids) state.live.set(id, { online: true, onlineAt: 0, clockOffsetMs: 0 })
    const { publicKey } = openNodeKeys(join(folder, 'keys')).node
    const main = { ...row, id: server, name: 'main', publicKey, facts: null }
    const roles = {
      ...Object.fromEntries(ids.map((id) => [id, 'agent' as const])),
      [server]: 'server' as const,
    }
    applyChanges(state, {
      hosts: [{ ...row, state: 'revoked' }, ...members, main],
      clusters: [{ name: 'home', resolved: { roles, node: {} } } as never],
    })
  }
  /**
   * Forwards the messages that the hub received to the coordinator's handlers, with the session they arrived
   * on.
   */
  const forward = (): void => {
    half.onOpen.call = (opened) => void (session = opened)
    half.onMessage.store = async ({ t, body }) => {
      if (session !== null && (t === 'nodes' || t === 'facts'))
        await (coordinator.handlers[t] as HubHandler<unknown>)(session, body, { id: 'id', waitedMs: 0 })
    }
  }
  const nodes = (): (string | undefined)[] => {
    const { hosts } = buildPlannerView(coordinator.context.state, {
      cluster: 'home',
      hosts: 'members',
      now: coordinator.clock.now(),
    })
    return Object.values(hosts)
      .filter((host) => host.name !== 'main')
      .map((host) => host.external.node)
  }
  const counts = (): Record<string, number> =>
    Object.fromEntries(
      Object.entries(Object.groupBy(nodes(), (state) => state ?? 'unknown'))
        .map(([state, all]) => [state, all?.length ?? 0] as const)
        .toSorted(([a], [b]) => (a < b ? -1 : 1)),
    )
  const waitForCounts = (wanted: Record<string, number>): Promise<unknown> =>
    eventually(JSON.stringify(wanted), () => JSON.stringify(counts()) === JSON.stringify(wanted))

  beforeEach(async () => {
    folder = mkdtempSync(join(tmpdir(), 'drover-nodes-'))
    residents = []
    session = null
    notReady = new Set()
    await startApi()
    half = await startTestHubServer()
    writeFileSync(join(folder, 'agent.json'), half.agentJson)
    writeFileSync(join(folder, 'join-token'), formatToken(half.registry.token()), { mode: 0o600 })
    server = hostIdOf(openNodeKeys(join(folder, 'keys')).node.publicKey) as HostId
    await startCoordinator()
  })
  afterEach(async () => {
    await Promise.all(residents.map((resident) => resident.stop()))
    await half.stop()
    await coordinator.remove()
    api.closeAllConnections()
    api.close()
    rmSync(folder, { recursive: true })
  })

  it('the planner sees all 1,200 Nodes that a server reports, and then one of them becoming NotReady', async () => {
    forward()
    await startAgent()
    await waitForCounts({ ready: NODE_COUNT })
    notReady = new Set([NODE_COUNT - 1])
    await half.send('observe', { everyMs: 250, forMs: 60_000 })
    await waitForCounts({ notReady: 1, ready: NODE_COUNT - 1 })
    expect(half.opened.length).toBe(1)
  })

  it("the Drover agent sends the Node list when it connects, and doesn't resend an unchanged list", async () => {
    forward()
    await startAgent()
    await waitForCounts({ ready: NODE_COUNT })
    await half.send('observe', { everyMs: 250, forMs: 60_000 })
    const receivedOfType = (t: string): ReceivedMessage[] => half.received.filter((one) => one.t === t)
    const confirmations = () =>
      receivedOfType('heartbeat').filter(({ body }) => body.factsAgeMs !== undefined)
    await eventually('eight confirmations of the unchanged facts', () => confirmations().length >= 8)
    const parts = receivedOfType('nodes').map(({ body }) => (body as NodeListReport).parts)
    expect(parts.length).toBeLessThanOrEqual(2 * (parts[0] ?? 0))
  })

  it('the coordinator ignores a partly received Node list, and applies the one resent after reconnecting', async () => {
    forward()
    const store = half.onMessage.store
    let left = 2
    // Record the counter as each session opens, because later parts of the Node list may arrive before this
    // test polls.
    const leftAtOpen: number[] = []
    const open = half.onOpen.call
    half.onOpen.call = (opened) => {
      leftAtOpen.push(left)
      return open(opened)
    }
    half.onMessage.store = async (message) => {
      if (message.t === 'nodes' && left-- === 0) throw new Error('the disk is full')
      expect(counts()).not.toHaveProperty('absent')
      await store(message)
    }
    await startAgent()
    await eventually('a second session', () => half.opened.length === 2)
    expect(leftAtOpen).toEqual([2, -1])
    await waitForCounts({ ready: NODE_COUNT })
  })
})
