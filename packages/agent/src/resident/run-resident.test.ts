import { randomUUID } from 'node:crypto'
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import {
  DEFAULT_REPORTED_FACTS,
  OrderIdSchema,
  type OrderReport,
  type ReportedFacts,
  type InventorySectionName,
  AGENT_CAPABILITY,
  encodeCapabilityLevel,
} from '@drover/protocol'
import { hostIdOf, formatToken } from '@drover/protocol/node'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import {
  type TestHubServer,
  type ReceivedMessage,
  startTestHubServer,
} from '../../../../test/kit/resident/hub-server.ts'
import { startProxy } from '../../../../test/kit/proxy/start-proxy.ts'
import { loopbackHost } from '../../../../test/kit/resident/loopback-host.ts'
import { NO_HEALTH_CHECKS } from '../../../../test/kit/resident/no-health-checks.ts'
import { DEFAULT_HELLO_FACTS } from '../../../../test/kit/wire/identity.ts'
import { eventually } from '../../../../test/kit/wire/eventually.ts'
import { readAgentConfig } from '../config.ts'
import type { LinkState } from '../link/index.ts'
import type { OrderService } from '../runner/executor.ts'
import { openAuditHashStore } from './state/audit-heads.ts'
import { openEnrolmentStore } from './state/link-store.ts'
import { openNodeKeys } from './state/node-keys.ts'
import { createPathProber } from './probing/path-prober.ts'
import { type ExecutorCallbacks, type AgentDaemon, startAgentDaemon } from './run-resident.ts'

const id = { order: OrderIdSchema.parse('ord-aaaaaaaaaaaaaaaa'), attempt: 1 }
const done: OrderReport = { ...id, state: 'done', result: {}, recovered: false, elapsedMs: 1 }
const order = { order: 'AAAA', signature: 'A'.repeat(86) }

/** A fake step executor that keeps results until they are acknowledged, as the real journal does. */
const makeOrders = () => {
  const kept = {
    submitted: [] as unknown[],
    areBackgroundOrders: false,
    pending: [] as OrderReport[],
    acknowledged: [] as OrderReport['order'][],
    parts: null as ExecutorCallbacks | null,
  }
  const orders: OrderService = {
    submit: async (signed) => void kept.submitted.push(signed),
    acknowledge: ({ order: ended }) => {
      kept.acknowledged.push(ended)
      kept.pending = kept.pending.filter((one) => one.order !== ended)
    },
    pending: () => kept.pending,
    open: () => (kept.areBackgroundOrders ? 0 : kept.submitted.length),
    start: () => undefined,
    stop: () => undefined,
  }
  return { kept, make: (parts: ExecutorCallbacks) => ((kept.parts = parts), orders) }
}

describe('the agent daemon against a minimal coordinator', () => {
  let folder: string
  let coordinator: TestHubServer
  let residents: AgentDaemon[]
  let states: LinkState[]
  let collectRequests: { sections: readonly InventorySectionName[]; fresh: boolean }[]
  let executor: ReturnType<typeof makeOrders>
  let facts: ReportedFacts

  const start = async (https = ''): Promise<AgentDaemon> => {
    const config = readAgentConfig(join(folder, 'agent.json'))
    const keys = openNodeKeys(join(folder, 'keys'))
    const store = openEnrolmentStore({
      record: join(folder, 'enrolment.json'),
      token: join(folder, 'join-token'),
      coordinator: config.coordinator,
    })
    const resident = await startAgentDaemon({
      link: {
        coordinator: {
          urls: config.urls,
          pin: config.pin,
          key: config.coordinator,
          proxies: () => ({ http: '', https, except: '' }),
        },
        keys: { node: keys.node, sealPub: keys.seal.publicKey },
        store,
        times: { retry: () => 20 },
      },
      hello: async () => ({
        ...DEFAULT_HELLO_FACTS,
        takes: [encodeCapabilityLevel(AGENT_CAPABILITY)],
        journalHead: { count: executor.kept.submitted.length, hash: null },
      }),
      queries: {
        usage: async () => null,
        inspect: async () => ({ report: null, error: 'there is no cluster' }),
        watch: { renew: () => undefined, onLink: () => undefined },
        logs: {
          read: async () => ({ code: 0, stdout: 'one\ntwo\n', stderr: '', timedOut: false }),
          list: async () => null,
          lines: async () => ({ end: 'complete', stderr: '' }),
          tail: async () => null,
          keepsJournal: () => true,
        },
        paths: createPathProber(loopbackHost()),
        heads: openAuditHashStore(join(folder, 'audit-heads.json'), () => undefined),
      },
      orders: executor.make,
      facts: () => ({
        read: async () => ({ facts, cluster: null }),
        stop: () => undefined,
      }),
      health: () => {
        let health: ReportedFacts['health'] = null
        return {
          ...NO_HEALTH_CHECKS,
          read: async () => health,
          checkNow: async () => void (health = { disk: { status: 'passed' } }),
        }
      },
      collect: async (sections, fresh) => {
        collectRequests.push({ sections, fresh })
        return { sections: { network: { nics: [], routes: [], defaultRoute: null } }, failed: {} }
      },
      output: { onLink: (state) => states.push(state), log: () => undefined },
    })
    residents.push(resident)
    return resident
  }
  const waitForMessage = <T extends ReceivedMessage['t']>(
    t: T,
    from = 0,
  ): Promise<Extract<ReceivedMessage, { t: T }>> =>
    eventually(`a message ${t}`, () =>
      coordinator.received.slice(from).find((one): one is Extract<ReceivedMessage, { t: T }> => one.t === t),
    )

  beforeEach(async () => {
    facts = DEFAULT_REPORTED_FACTS
    folder = mkdtempSync(join(tmpdir(), 'drover-resident-'))
    residents = []
    states = []
    collectRequests = []
    executor = makeOrders()
    coordinator = await startTestHubServer()
    writeFileSync(join(folder, 'agent.json'), coordinator.agentJson)
    writeFileSync(join(folder, 'join-token'), formatToken(coordinator.registry.token()), { mode: 0o600 })
  })
  afterEach(async () => {
    await Promise.all(residents.map((resident) => resident.stop()))
    await coordinator.stop()
    rmSync(folder, { recursive: true })
  })

  it('the agent enrols once, then sends a heartbeat, its facts and its inventory', async () => {
    await start()
    expect((await waitForMessage('heartbeat')).body).toMatchObject({ openOrders: 0 })
    expect((await waitForMessage('facts')).body).toMatchObject({ facts: { claim: null } })
    expect((await waitForMessage('inventory')).body.sections).toEqual({
      network: { nics: [], routes: [], defaultRoute: null },
    })
    expect(existsSync(join(folder, 'join-token'))).toBe(false)
    expect(coordinator.opened[0]?.nodeId).toBe(hostIdOf(openNodeKeys(join(folder, 'keys')).node.publicKey))
  })

  it("the agent connects through a proxy when only the proxy can resolve the coordinator's name", async () => {
    const proxy = await startProxy({ login: 'anna:secret' })
    const behind = coordinator.agentJson.replaceAll('127.0.0.1', 'coordinator.test')
    writeFileSync(join(folder, 'agent.json'), behind)
    const first = await start(proxy.url.replace('//', '//anna:wrong@'))
    await eventually('a refusal', () => states.some(({ kind }) => kind === 'waiting'))
    await first.stop()
    expect(JSON.stringify(states)).toContain(`the proxy ${proxy.url} asks for a user name`)
    await start(proxy.url.replace('//', '//anna:secret@'))
    await waitForMessage('heartbeat')
    expect(JSON.stringify(states)).not.toMatch(/wrong|secret/)
    expect(proxy.asked.at(-1)).toBe(
      `CONNECT ${new URL(coordinator.url).host.replace('127.0.0.1', 'coordinator.test')}`,
    )
    await proxy.stop()
  })

  it('a restarted agent reconnects as the same host without a join token', async () => {
    const first = await start()
    await waitForMessage('heartbeat')
    await first.stop()
    expect(states.at(-1)).toEqual({ kind: 'closed' })
    await start()
    await eventually('a second session', () => coordinator.opened.length === 2)
    expect(coordinator.opened[1]?.nodeId).toBe(coordinator.opened[0]?.nodeId)
    expect(coordinator.registry.asked).toMatchObject({ enrol: 1, resume: 1 })
  })

  it("the agent passes a received step and the coordinator's clock to its executor", async () => {
    await start()
    await waitForMessage('heartbeat')
    await coordinator.send('order', order)
    await eventually('the order', () => executor.kept.submitted.length === 1)
    expect(executor.kept.submitted).toEqual([order])
    expect(executor.kept.parts?.serverNow()).toBeGreaterThan(1_700_000_000_000)
  })

  it.each([
    ['keeps listening for network probes during a background order', true, 1],
    ['frees the ports of network probes for a step that may start k3s', false, 0],
  ])('the agent %s', async (_, areBackgroundOrders, count) => {
    executor.kept.areBackgroundOrders = areBackgroundOrders
    await start()
    await waitForMessage('inventory')
    const ports = [{ proto: 'udp', port: 28_473 }]
    const request = { id: randomUUID(), key: randomUUID(), ip: '127.0.71.3', ports, pods: '10.42.0.0/16' }
    await coordinator.send('paths.listen', { ...request, forMs: 20_000 })
    expect((await waitForMessage('paths.listening')).body.ports).toEqual(ports)
    await coordinator.send('order', order)
    const from = coordinator.received.length
    await coordinator.send('paths.listen', { ...request, forMs: 0 })
    expect((await waitForMessage('paths.listening', from)).body.ports).toHaveLength(count)
  })

  it('the agent resends a step result until the coordinator stores it, then sends fresh facts', async () => {
    await start()
    await waitForMessage('inventory')
    let refusals = 1
    coordinator.onMessage.store = async (message) => {
      if (message.t === 'report' && refusals-- > 0) throw new Error('the disk is full')
    }
    executor.kept.pending = [done]
    const from = coordinator.received.length
    executor.kept.parts?.onReport(done)
    expect((await waitForMessage('report', from)).body).toEqual(done)
    await eventually('the acknowledgement', () => executor.kept.acknowledged.length === 1)
    expect(coordinator.opened.length).toBe(2)
    await waitForMessage(
      'facts',
      coordinator.received.findIndex((one) => one.t === 'report'),
    )
  })

  it('the agent collects one inventory for all the steps of a run, when the run has ended', async () => {
    await start()
    await waitForMessage('inventory')
    const checkHealth = async (): Promise<void> => {
      const from = coordinator.received.length
      await coordinator.send('check-health', {})
      await eventually('the answer', () =>
        coordinator.received.slice(from).some((one) => one.t === 'facts' && one.body.checkedNow === true),
      )
    }
    await checkHealth()
    for (const attempt of [1, 2]) executor.kept.parts?.onReport({ ...done, attempt })
    expect(collectRequests).toHaveLength(1)
    await checkHealth()
    await checkHealth()
    expect(collectRequests.slice(1)).toEqual([{ sections: ['state'], fresh: false }])
  })

  it('check-health runs the checks, and only the next report is marked as its answer', async () => {
    await start()
    await waitForMessage('inventory')
    await coordinator.send('check-health', {})
    const reports = () => coordinator.received.flatMap((one) => (one.t === 'facts' ? [one.body] : []))
    const answer = await eventually('the answer', () => reports().find(({ checkedNow }) => checkedNow))
    expect(answer.facts.health).toEqual({ disk: { status: 'passed' } })
    const from = coordinator.received.length
    facts = { ...facts, rebootPending: { reasons: ['glibc was updated'] } }
    await coordinator.send('observe', { everyMs: 250, forMs: 60_000 })
    expect((await waitForMessage('facts', from)).body.checkedNow).toBeUndefined()
  })

  it("the agent answers the coordinator's requests for facts, inventory, audit hashes and logs", async () => {
    await start()
    await waitForMessage('inventory')
    const from = coordinator.received.length
    await coordinator.send('observe', { everyMs: 250, forMs: 60_000 })
    await eventually(
      'three confirmations of the unchanged facts',
      () =>
        coordinator.received
          .slice(from)
          .filter((one) => one.t === 'heartbeat' && one.body.factsAgeMs !== undefined).length >= 3,
    )
    await coordinator.send('inventory.refresh', {})
    await eventually('a fresh inventory', () =>
      collectRequests.some(({ fresh, sections }) => fresh && sections.length === 0),
    )
    const head = { seq: 4, digest: 'd', at: 1 }
    await coordinator.send('audit.keep', head)
    await coordinator.send('audit.read', { id: 'a' })
    expect((await waitForMessage('audit.heads')).body).toEqual({ re: 'a', heads: [head] })
    await coordinator.send('usage.read', { id: 'u' })
    expect((await waitForMessage('usage.report')).body).toEqual({ re: 'u', usage: null })
    await coordinator.send('logs.read', { id: 'q', unit: 'k3s', lines: 10 })
    expect((await waitForMessage('logs.chunk')).body).toEqual({ re: 'q', lines: ['one', 'two'], end: true })
    const request = { id: 's', component: 'etcd', sinceS: null, lines: 10, bytes: 1000 } as const
    await coordinator.send('logs.search', request)
    expect((await waitForMessage('logs.found')).body).toMatchObject({
      re: 's',
      lines: [],
      end: { more: false },
    })
  })

  it('the agent reports why the coordinator refused its connection', async () => {
    writeFileSync(
      join(folder, 'join-token'),
      formatToken({ kind: 'join', id: 'aaaaaaaaaa', secret: new Uint8Array(32) }),
      { mode: 0o600 },
    )
    await start()
    await eventually('a refusal', () =>
      states.some(
        (state) =>
          state.kind === 'waiting' &&
          state.cause.code === 'refused' &&
          state.cause.refuse === 'token-refused',
      ),
    )
    expect(existsSync(join(folder, 'join-token'))).toBe(true)
  })
})
