import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { callApi, type TestResponse } from '@drover/test/kit/coordinator/call-api.ts'
import { startTestCoordinator, type TestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import { orderBackupUpload, snapshotMetadataFor } from '@drover/test/kit/coordinator/backup-order.ts'
import { enrolServerAndWorker, type ScriptedFleet } from '@drover/test/kit/coordinator/drive.ts'
import {
  disconnectHost,
  factsMessageOf,
  unstartedOrdersOf,
} from '@drover/test/kit/coordinator/scripted-host.ts'
import { commit } from '../../fleet/commit.ts'
import { expireOrders } from '../orders/expire-orders.ts'

const fixture = {} as { coordinator: TestCoordinator; site: ScriptedFleet; admin: string }
const apiRequest = (line: `${'GET' | 'POST' | 'DELETE'} ${string}`): Promise<TestResponse> =>
  callApi(fixture.coordinator, line, {
    token: fixture.admin,
    ...(line.startsWith('POST') ? { body: {} } : {}),
  })
const waitForLock = (): Promise<void> => fixture.coordinator.context.withLock(() => Promise.resolve())

beforeEach(async () => {
  fixture.coordinator = await startTestCoordinator()
  fixture.site = await enrolServerAndWorker(fixture.coordinator)
  fixture.admin = await fixture.coordinator.token('admin')
})
afterEach(async () => {
  vi.useRealTimers()
  await fixture.coordinator.remove()
})

it("a host that rebooted while the coordinator's disk was full gets its steps once there is space", async () => {
  const { coordinator } = fixture
  const [host] = fixture.site.hosts
  await disconnectHost(coordinator, host)
  const { id } = await orderBackupUpload(coordinator, host, snapshotMetadataFor(new Uint8Array(1)))
  const full = Object.assign(new Error('database or disk is full'), { code: 'SQLITE_FULL' })
  const transaction = vi.spyOn(coordinator.context.db, 'transaction').mockImplementation(() => {
    throw full
  })
  coordinator.events.onOpen?.(coordinator.hub.connect(host.id, { bootId: 'another-boot' }))
  await waitForLock()
  expect(unstartedOrdersOf(coordinator, host)).toEqual([])
  transaction.mockRestore()
  await expireOrders(coordinator.context)
  expect(unstartedOrdersOf(coordinator, host)).toMatchObject([{ id }])
})

describe('when a host changes between its handshake and the session opening', () => {
  it('a new session is closed if its host was removed after the handshake', async () => {
    const { hub, events } = fixture.coordinator
    const { id } = fixture.site.hosts[1]
    hub.disconnect(id)
    expect((await apiRequest('DELETE /api/v1/hosts/node-2')).status).toBe(200)
    events.onOpen?.(hub.connect(id))
    await waitForLock()
    expect([hub.session(id), fixture.coordinator.context.state.live.get(id)]).toEqual([undefined, undefined])
  })

  it('a new session is closed if its host was approved after the handshake, so that it reconnects', async () => {
    const { hub, events, context } = fixture.coordinator
    const { id } = fixture.site.hosts[1]
    const late = hub.connect(id, { state: 'pending' })
    events.onOpen?.(late)
    await waitForLock()
    expect(hub.session(id)).toBeUndefined()
    events.onOpen?.(hub.connect(id))
    await waitForLock()
    expect([hub.session(id)?.state, context.state.live.get(id)?.online]).toEqual(['active', true])
  })

  it('keeps the session of a host that is still pending approval', async () => {
    const { hub, events, context } = fixture.coordinator
    const { id } = fixture.site.hosts[1]
    const host = context.state.hosts.get(id)
    if (host === undefined) throw new Error('no host')
    await commit(context, { hosts: [{ ...host, state: 'pending' }] })
    events.onOpen?.(hub.connect(id, { state: 'pending' }))
    await waitForLock()
    expect(hub.session(id)?.state).toBe('pending')
  })
})

describe('queued host messages', () => {
  it("a message's time in the queue is excluded from the host's clock offset and report time", async () => {
    const { hub, handlers, context, clock } = fixture.coordinator
    const [host] = fixture.site.hosts
    const session = hub.session(host.id)
    if (session === undefined) throw new Error("the host isn't connected")
    const arrival = { id: 'h', waitedMs: 900 }
    await handlers.heartbeat(session, { uptimeS: 1, wallTime: clock.now() - 900, openOrders: 0 }, arrival)
    expect(context.state.live.get(host.id)?.clockOffsetMs).toBe(0)
    await handlers.facts(session, { ...factsMessageOf(host), ageMs: 50 }, arrival)
    expect(context.state.hosts.get(host.id)?.facts?.seenAt).toBe(clock.now() - 950)
  })
})

describe('host log queries', () => {
  it('a log request fails with host.offline and leaves no pending query when the host disconnects', async () => {
    const { hub, context } = fixture.coordinator
    const { id } = fixture.site.hosts[1]
    const session = hub.connect(id)
    const { session: find } = hub
    Object.assign(hub, { session: (each: string) => (each === id ? session : find(each)) })
    hub.disconnect(id)
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
    const before = vi.getTimerCount()
    const answer = await apiRequest('GET /api/v1/hosts/node-2/logs')
    expect([
      answer.status,
      answer.json['code'],
      context.pendingQueries.size,
      vi.getTimerCount() - before,
    ]).toEqual([409, 'host.offline', 0, 0])
  })
})

it('hosts that disconnect together share one commit, and each gets its event', async () => {
  const { coordinator, site } = fixture
  const transaction = vi.spyOn(coordinator.context.db, 'transaction')
  const hosts: unknown[] = []
  coordinator.context.listen(({ host }) => void hosts.push(host))
  await Promise.all(site.hosts.map((host) => disconnectHost(coordinator, host)))
  expect([transaction.mock.calls.length, hosts]).toEqual([1, site.hosts.map(({ name }) => name)])
})

it("a coordinator that stops stores its hosts' last contact, but no event for each", async () => {
  const { coordinator, site } = fixture
  const transaction = vi.spyOn(coordinator.context.db, 'transaction')
  const listener = vi.fn<() => void>()
  coordinator.context.listen(listener)
  coordinator.events.onStop?.()
  await Promise.all(site.hosts.map((host) => disconnectHost(coordinator, host)))
  expect([transaction.mock.calls.length, listener.mock.calls.length]).toEqual([1, 0])
})
