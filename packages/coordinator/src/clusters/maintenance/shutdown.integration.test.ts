import { formatMessage, type Order } from '@drover/protocol'
import { callApi } from '@drover/test/kit/coordinator/call-api.ts'
import { startTestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import { enrolThreeServersAndWorker, runStateOf, SMALL_SPEC } from '@drover/test/kit/coordinator/drive.ts'
import { maintenanceSiteOf } from '@drover/test/kit/coordinator/maintenance-site.ts'
import {
  connectHost,
  disconnectHost,
  processOrders,
  unstartedOrdersOf,
} from '@drover/test/kit/coordinator/scripted-host.ts'
import type { ScriptedHost } from '@drover/test/kit/coordinator/scripted-host-types.ts'
import { executeScriptedOrder } from '@drover/test/kit/coordinator/scripted-orders.ts'
import { useHealth } from '@drover/test/kit/coordinator/use-health.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { beforeEach, describe, expect, it } from 'vitest'
import { isRepairDue } from '../../automation/policies/auto-repair.ts'
import { expireOrders } from '../../hosts/orders/expire-orders.ts'

const SPEC = `${SMALL_SPEC.replace('server } }', 'server }, count: 3 }')}repair: { after: 15m }\n`
const OTHERS = ['node-1', 'node-2', 'node-4']

describe('drover shutdown on three servers and an agent', () => {
  const fixture = useSite(enrolThreeServersAndWorker)
  const { host, alerts } = useHealth(fixture)
  let ordered: Map<ScriptedHost, Order>
  /** These hosts accept the order, but stay on. */
  let hanging: Set<string>
  const orderedNames = () => [...ordered.keys()].map(({ name }) => name)
  const drover = (line: string) => maintenanceSiteOf(fixture).drover(line)

  const acceptPowerOff = async (one: ScriptedHost, order: Order): Promise<void> => {
    ordered.set(one, order)
    one.ledger.push(order)
    one.outbox.set(order.id, { order: order.id, attempt: order.attempt, state: 'received' })
    await processOrders(fixture.coordinator, one, fixture.site.nodes)
    if (!hanging.has(one.name)) await disconnectHost(fixture.coordinator, one)
  }

  const pass = async (seconds = 1, times = 1): Promise<void> => {
    const { coordinator, site } = fixture
    for (let time = 0; time < times; time += 1) {
      coordinator.clock.advance(seconds * 1000)
      for (const one of site.hosts) {
        const order = unstartedOrdersOf(coordinator, one).find(({ kind }) => kind === 'host.reboot')
        await (order === undefined || one.script(order) !== null
          ? processOrders(coordinator, one, site.nodes)
          : acceptPowerOff(one, order))
      }
      await expireOrders(coordinator.context)
      await coordinator.plan()
    }
  }

  const turnOn = async (name: string): Promise<void> => {
    const { id, attempt } = ordered.get(host(name)) ?? expect.unreachable()
    host(name).outbox.set(id, {
      order: id,
      attempt,
      state: 'done',
      result: {},
      recovered: true,
      elapsedMs: 5,
    })
    fixture.coordinator.events.onOpen?.(
      fixture.coordinator.hub.connect(host(name).id, { bootId: `b007-${id.slice(-6)}` }),
    )
    await fixture.coordinator.context.withLock(() => Promise.resolve())
    await pass(1, 2)
  }

  beforeEach(async () => {
    ordered = new Map()
    hanging = new Set()
    await fixture.approve(await fixture.forecast(SPEC))
    await fixture.until('done')
    Object.assign(fixture.coordinator.context, { location: { addresses: [host('node-3').ip], port: 8443 } })
    await pass()
  })

  it("a snapshot comes first and the coordinator's host last; a week off raises no alert, and starts no repair", async () => {
    expect(await drover('shutdown home --yes')).toMatchObject({ code: 0 })
    await pass(1, 2)
    expect(fixture.ledger().filter((step) => step.endsWith('snapshot.take'))).toHaveLength(1)
    expect(orderedNames()).toEqual([])
    await pass(1, 4)
    expect(orderedNames()).toEqual([...OTHERS, 'node-3'])
    await pass(86_400, 7)
    fixture.admin = await fixture.coordinator.token('admin')
    const { context } = fixture.coordinator
    expect([...context.state.clusters.values()].map((one) => isRepairDue(context, one))).toEqual([false])
    expect(await alerts()).toEqual([])
    expect((await drover('status home')).out).toMatch(/^home is shut down, .* turn the hosts on/)
    expect(runStateOf(fixture.coordinator)).toBe('done')
    for (const name of ['node-2', 'node-4', 'node-3', 'node-1']) {
      await turnOn(name)
      await pass(300)
      expect(await alerts()).toEqual([])
    }
    expect((await drover('status home')).out).toContain('home is healthy')
  })

  it('after a restart of the coordinator, only a host that stays off for half an hour needs attention', async () => {
    await drover('shutdown home --yes')
    await pass(1, 5)
    const { root, clock, stop } = fixture.coordinator
    await stop()
    clock.advance(86_400_000)
    fixture.coordinator = await startTestCoordinator({ root, clock })
    fixture.admin = await fixture.coordinator.token('admin')
    await pass(10, 2)
    for (const name of ['node-3', 'node-1', 'node-2']) await turnOn(name)
    await pass(1700)
    expect(await alerts()).toEqual([])
    await pass(200)
    expect(await alerts()).not.toEqual([])
    expect((await drover('status home')).out).toMatch(/^node-4 is unreachable \(last recorded contact/)
  })

  it('neither a failing snapshot nor a host that hangs keeps the last host on beyond the deadline', async () => {
    for (const one of fixture.site.hosts)
      one.script = ({ kind }) => (kind === 'snapshot.take' ? { code: 'snapshot.exists' } : null)
    hanging.add('node-4')
    await drover('shutdown home --yes --deadline 3m')
    await pass(5, 22)
    expect(orderedNames()).toEqual(OTHERS)
    await pass(5, 4)
    expect(orderedNames()).toEqual([...OTHERS, 'node-3'])
  })

  it('a host that was unreachable is not powered off when it returns, and a cancellation spares the last one', async () => {
    await disconnectHost(fixture.coordinator, host('node-2'))
    hanging.add('node-4')
    expect((await drover('shutdown home --yes')).out).toContain(
      "node-2 is unreachable, so it isn't powered off",
    )
    await connectHost(fixture.coordinator, host('node-2'), fixture.site.nodes)
    await pass(1, 4)
    const id = fixture.coordinator.context.state.runs.get('home')?.id ?? ''
    await callApi(fixture.coordinator, `POST /api/v1/runs/${id}/cancel`, { token: fixture.admin })
    await pass(30, 20)
    expect(orderedNames()).toEqual(['node-1', 'node-4'])
  })

  it('a connected host whose last report is old is powered off too', async () => {
    const { coordinator, site } = fixture
    const pendingOn = (name: string) => unstartedOrdersOf(coordinator, host(name)).map(({ kind }) => kind)
    const reportAfter = async (ms: number) => {
      coordinator.clock.advance(ms)
      for (const name of ['node-1', 'node-3', 'node-4'])
        await processOrders(coordinator, host(name), site.nodes)
      await coordinator.plan()
    }
    await reportAfter(60_000)
    expect((await drover('shutdown home --yes')).out).not.toContain('is unreachable')
    for (let second = 0; second < 10 && !pendingOn('node-1').includes('host.reboot'); second += 1)
      await reportAfter(1000)
    expect(pendingOn('node-2')).toEqual(['host.reboot'])
  })

  it("a host that refuses doesn't keep the others on, and the run then names it", async () => {
    host('node-2').script = ({ kind }) =>
      kind === 'host.reboot' ? { code: 'reboot.failed', message: 'inhibited' } : null
    await drover('shutdown home --yes')
    await pass(1, 10)
    expect(orderedNames()).toEqual(['node-1', 'node-4', 'node-3'])
    expect((await drover('status home')).out).toContain("node-2 wasn't powered off: inhibited")
  })

  const status = async () => {
    fixture.admin = await fixture.coordinator.token('admin')
    return (await drover('status home')).out
  }
  const lastRun = () => fixture.coordinator.context.state.runs.get('home') ?? expect.unreachable()
  const verdict = () => {
    const { state } = lastRun()
    return state.kind === 'failed' ? formatMessage(state.said) : state.kind
  }

  it('a host that accepts its poweroff and stays on alerts at the deadline, until it goes off', async () => {
    hanging.add('node-2')
    await drover('shutdown home --yes --deadline 3m')
    await pass(5, 35)
    expect([verdict(), await alerts()]).toEqual(['waiting', []])
    await pass(5, 3)
    expect(verdict()).toBe('the shutdown of home is incomplete: node-2 was still on at the deadline')
    await pass(86_400, 7)
    expect(await status()).toContain('node-2 is still on, although home was shut down')
    expect(await alerts()).toEqual(['finding'])
    await disconnectHost(fixture.coordinator, host('node-2'))
    await pass(60)
    expect(await alerts()).toEqual([])
  })

  it('a host that loses its connection gets a verdict, and no poweroff when it reconnects later', async () => {
    await drover('shutdown home --yes')
    await disconnectHost(fixture.coordinator, host('node-2'))
    await pass(5, 62)
    expect(verdict()).toContain("node-2 couldn't be reached, and may still be on")
    expect(await alerts()).toEqual(['silent'])
    await connectHost(fixture.coordinator, host('node-2'), fixture.site.nodes)
    await pass(1, 5)
    expect(orderedNames()).toEqual(['node-1', 'node-4', 'node-3'])
    expect(await status()).toContain('node-2 is still on')
  })

  it('a second shutdown works while a host is still off from the first, and that host stays expected', async () => {
    await drover('shutdown home --yes')
    await pass(1, 8)
    for (const name of ['node-1', 'node-3', 'node-4']) await turnOn(name)
    ordered.clear()
    expect((await drover('shutdown home --yes')).out).not.toContain('unreachable')
    await pass(1, 8)
    expect([orderedNames(), verdict()]).toEqual([['node-1', 'node-4', 'node-3'], 'done'])
    await pass(3600)
    expect(await alerts()).toEqual([])
  })

  describe('during a run whose step is slow', () => {
    let step: Order
    let interrupted: string
    let printed: string
    beforeEach(async () => {
      await fixture.approve(await fixture.forecast(`${SPEC}options: { kubelet-arg: [max-pods=50] }\n`))
      interrupted = lastRun().id
      const stepsOfAgent = () => unstartedOrdersOf(fixture.coordinator, host('node-2'))
      await fixture.coordinator.plan()
      for (let second = 0; second < 60 && stepsOfAgent().length === 0; second += 1) await pass()
      step = stepsOfAgent()[0] ?? expect.unreachable()
      host('node-2').ledger.push(step)
      printed = (await drover('shutdown home --yes --deadline 3m')).out
    })

    it('the hosts stay on until the step has ended, and the run continues after the power-on', async () => {
      expect(printed).toContain(`run ${interrupted} is interrupted`)
      await pass(5, 6)
      expect(orderedNames()).toEqual([])
      executeScriptedOrder(host('node-2'), step, fixture.site.nodes)
      await pass(1, 5)
      expect(orderedNames()).toEqual([...OTHERS, 'node-3'])
      await pass(86_400)
      expect(await status()).toMatch(/^home is shut down/)
      expect([lastRun().id, verdict(), await alerts()]).toEqual([interrupted, 'paused', []])
      for (const name of [...OTHERS, 'node-3']) await turnOn(name)
      await pass(1, 10)
      expect([lastRun().id, verdict()]).toEqual([interrupted, 'done'])
    })

    it("the deadline wins over a step that doesn't end", async () => {
      await pass(5, 16)
      expect(orderedNames()).toEqual([...OTHERS, 'node-3'])
    })

    it('no other plan can be approved meanwhile', async () => {
      const { text } = await fixture.approve(await fixture.forecast(SPEC))
      expect(text).toContain(`home is shutting down: stop that first with drover cancel ${lastRun().id}`)
    })
  })

  it('an open shutdown from before 0.25.0 ends at the upgrade, and its hosts stay expected', async () => {
    hanging = new Set(OTHERS)
    await drover('shutdown home --yes')
    await pass(1, 4)
    const { root, clock, stop, context } = fixture.coordinator
    const params = JSON.stringify({ hosts: [], voters: [], timeoutMinutes: 5, powerOff: { last: [] } })
    await context.db
      .updateTable('request')
      .set({ kind: 'reboot', params })
      .where('kind', '=', 'shutdown')
      .execute()
    await context.db.updateTable('run').set({ kind: 'reboot' }).where('kind', '=', 'shutdown').execute()
    await context.db.deleteFrom('setting').where('key', 'like', 'shutdown/%').execute()
    await stop()
    clock.advance(86_400_000)
    fixture.coordinator = await startTestCoordinator({ root, clock })
    await pass(60, 2)
    expect(await status()).toMatch(/node-1 +server +\S+ +powered off/)
    expect(verdict()).toBe('done')
  })
})
