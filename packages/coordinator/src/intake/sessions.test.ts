import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { call, type TestAnswer } from '@drover/test/kit/coordinator/call.ts'
import { startTestCoordinator, type TestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import { orderCopy, snapshotOf } from '@drover/test/kit/coordinator/copy-order.ts'
import { enrolSite, type Site } from '@drover/test/kit/coordinator/drive.ts'
import { cutHost, factsOf, newOrders } from '@drover/test/kit/coordinator/scripted-host.ts'
import { commit } from '../commit.ts'
import { endOrders } from '../loop/end-orders.ts'

const world = {} as { coordinator: TestCoordinator; site: Site; admin: string }
const ask = (line: `${'GET' | 'POST' | 'DELETE'} ${string}`): Promise<TestAnswer> =>
  call(world.coordinator, line, { token: world.admin, ...(line.startsWith('POST') ? { body: {} } : {}) })
const turn = (): Promise<void> => world.coordinator.context.turn(() => Promise.resolve())

beforeEach(async () => {
  world.coordinator = await startTestCoordinator()
  world.site = await enrolSite(world.coordinator)
  world.admin = await world.coordinator.token('admin')
})
afterEach(async () => {
  vi.useRealTimers()
  await world.coordinator.remove()
})

it('sends a host its orders once there is room again, if it rebooted while the disk was full', async () => {
  const { coordinator } = world
  const [host] = world.site.hosts
  await cutHost(coordinator, host)
  const { id } = await orderCopy(coordinator, host, snapshotOf(new Uint8Array(1)))
  const full = Object.assign(new Error('database or disk is full'), { code: 'SQLITE_FULL' })
  const transaction = vi.spyOn(coordinator.context.db, 'transaction').mockImplementation(() => {
    throw full
  })
  coordinator.events.onOpen?.(coordinator.hub.connect(host.id, { bootId: 'another-boot' }))
  await turn()
  expect(newOrders(coordinator, host)).toEqual([])
  transaction.mockRestore()
  await endOrders(coordinator.context)
  expect(newOrders(coordinator, host)).toMatchObject([{ id }])
})

describe('when a host changes between its handshake and the session opening', () => {
  it('closes the session of a host that was removed meanwhile', async () => {
    const { hub, events } = world.coordinator
    const { id } = world.site.hosts[1]
    hub.disconnect(id)
    expect((await ask('DELETE /api/v1/hosts/node-2')).status).toBe(200)
    events.onOpen?.(hub.connect(id))
    await turn()
    expect([hub.session(id), world.coordinator.context.world.live.get(id)]).toEqual([undefined, undefined])
  })

  it('closes the session of a host that was approved meanwhile, so that it reconnects as active', async () => {
    const { hub, events, context } = world.coordinator
    const { id } = world.site.hosts[1]
    const late = hub.connect(id, { state: 'pending' })
    events.onOpen?.(late)
    await turn()
    expect(hub.session(id)).toBeUndefined()
    events.onOpen?.(hub.connect(id))
    await turn()
    expect([hub.session(id)?.state, context.world.live.get(id)?.online]).toEqual(['active', true])
  })

  it('keeps the session of a host that is still pending approval', async () => {
    const { hub, events, context } = world.coordinator
    const { id } = world.site.hosts[1]
    const host = context.world.hosts.get(id)
    if (host === undefined) throw new Error('no host')
    await commit(context, { hosts: [{ ...host, state: 'pending' }] })
    events.onOpen?.(hub.connect(id, { state: 'pending' }))
    await turn()
    expect(hub.session(id)?.state).toBe('pending')
  })
})

describe('queued host messages', () => {
  it("subtracts the time in the queue from the clock offset and the facts' timestamp", async () => {
    const { hub, handlers, context, clock } = world.coordinator
    const [host] = world.site.hosts
    const session = hub.session(host.id)
    if (session === undefined) throw new Error("the host isn't connected")
    const arrival = { id: 'h', waitedMs: 900 }
    await handlers.heartbeat(session, { uptimeS: 1, wallTime: clock.now() - 900, openOrders: 0 }, arrival)
    expect(context.world.live.get(host.id)?.clockOffsetMs).toBe(0)
    await handlers.facts(session, { ...factsOf(host), ageMs: 50 }, arrival)
    expect(context.world.hosts.get(host.id)?.facts?.seenAt).toBe(clock.now() - 950)
  })
})

describe('host log queries', () => {
  it('returns host.offline and leaves no pending query when the host disconnects', async () => {
    const { hub, context } = world.coordinator
    const { id } = world.site.hosts[1]
    const session = hub.connect(id)
    const { session: find } = hub
    Object.assign(hub, { session: (each: string) => (each === id ? session : find(each)) })
    hub.disconnect(id)
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
    const before = vi.getTimerCount()
    const answer = await ask('GET /api/v1/hosts/node-2/logs')
    expect([answer.status, answer.json['code'], context.questions.size, vi.getTimerCount() - before]).toEqual(
      [409, 'host.offline', 0, 0],
    )
  })
})
