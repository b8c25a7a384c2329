import { call } from '@drover/test/kit/coordinator/call.ts'
import { orderCopy, snapshotOf } from '@drover/test/kit/coordinator/copy-order.ts'
import { enrolLarge, LARGE, step } from '@drover/test/kit/coordinator/drive.ts'
import {
  carryOutNew,
  connectHost,
  cutHost,
  enrolHost,
  makeScriptedHost,
  newOrders,
  type ScriptedHost,
} from '@drover/test/kit/coordinator/scripted-host.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { describe, expect, it } from 'vitest'
import { readOrder } from '../store/orders.ts'
import { openOrders } from '../world/world.ts'
import { endOrders } from './end-orders.ts'

const MINUTE = 60_000
const SNAPSHOT = snapshotOf(new Uint8Array(1))

const world = useSite(enrolLarge)
const api = (route: `${'GET' | 'POST' | 'DELETE'} /${string}`, body?: object) =>
  call(world.coordinator, route, { token: world.admin, ...(body === undefined ? {} : { body }) })
const stored = (id: string) => readOrder(world.coordinator.context.db, id)

const bringUp = async () => {
  await world.approve(await world.forecast(LARGE))
  await world.until('done')
  await step(world.coordinator, world.site)
}
/** Advances the clock while the connected hosts keep reporting. */
const pass = async (ms: number) => {
  world.coordinator.clock.advance(ms)
  await step(world.coordinator, world.site)
  await endOrders(world.coordinator.context)
}
const declareLost = async (host: ScriptedHost) => {
  delete world.site.nodes[host.name]
  await enrolHost(
    world.coordinator,
    makeScriptedHost({ name: 'spare', ip: '10.0.0.19', labels: { role: 'server' } }),
  )
  await step(world.coordinator, world.site)
  const plan = await api(`POST /api/v1/hosts/${host.name}/replacement`, { with: 'spare' })
  expect(await world.approve(plan)).toMatchObject({ status: 201 })
  await endOrders(world.coordinator.context)
}

describe('a backup upload order', () => {
  it('is abandoned when its host has been unreachable for a minute, and is not sent again', async () => {
    await bringUp()
    const [server] = world.site.hosts
    const { id } = await orderCopy(world.coordinator, server, SNAPSHOT)
    await cutHost(world.coordinator, server)
    await pass(50_000)
    expect(await stored(id)).toMatchObject({ endedAt: null })
    await pass(10_000)
    const endedAt = world.coordinator.clock.now()
    expect(await stored(id)).toMatchObject({ state: { kind: 'abandoned', reason: 'unreachable' }, endedAt })
    world.coordinator.hub.sent.clear()
    await connectHost(world.coordinator, server, world.site.nodes)
    expect(newOrders(world.coordinator, server)).toEqual([])
  })

  it('is abandoned when its host is removed', async () => {
    const [host] = world.site.hosts
    const { id } = await orderCopy(world.coordinator, host, SNAPSHOT)
    expect(await api(`DELETE /api/v1/hosts/${host.name}`)).toMatchObject({ status: 200 })
    await endOrders(world.coordinator.context)
    expect(await stored(id)).toMatchObject({ state: { kind: 'abandoned', reason: 'removed' } })
  })

  it('is abandoned at its deadline although its host is connected', async () => {
    await bringUp()
    const { id } = await orderCopy(world.coordinator, world.site.hosts[0], SNAPSHOT)
    const kinds = []
    for (const minutes of [76, 2]) {
      world.coordinator.clock.advance(minutes * MINUTE)
      await endOrders(world.coordinator.context)
      kinds.push((await stored(id))?.endedAt === null ? 'open' : (await stored(id))?.state.kind)
    }
    expect(kinds).toEqual(['open', 'abandoned'])
  })
})

describe('a restart order on an unreachable server', () => {
  /** The server executes the restart but disconnects before it reports. Then the deadline passes. */
  const restartAndCut = async () => {
    await bringUp()
    const { coordinator, site } = world
    const run = await world.approve(await world.forecast(`${LARGE}options: { kubelet-arg: [max-pods=99] }\n`))
    const restarting = () =>
      site.hosts.find((host) => newOrders(coordinator, host).some(({ kind }) => kind === 'k3s.start'))
    for (let second = 0; second < 30 && restarting() === undefined; second += 1) {
      await step(coordinator, site)
      await coordinator.plan()
    }
    const host = restarting()
    const id = host && newOrders(coordinator, host)[0]?.id
    if (host === undefined || id === undefined) throw new Error('no server restarts')
    carryOutNew(coordinator, host, site.nodes)
    await cutHost(coordinator, host)
    await pass(30 * MINUTE)
    return { host, id, run: String(run.json['id']) }
  }
  const changesUnderWay = () =>
    openOrders(world.coordinator.context.world, 'home')
      .filter(({ endedAt }) => endedAt === null)
      .map(({ change }) => change)

  it('is abandoned, but blocks other changes in the cluster until its late result is recorded', async () => {
    const { host, id, run } = await restartAndCut()
    expect((await api(`GET /api/v1/runs/${run}`)).json['orders']).toContainEqual(
      expect.objectContaining({
        id,
        state: 'abandoned',
        detail: expect.stringContaining('may still be running') as string,
      }),
    )
    await world.until('asking')
    const before = world.ledger()
    await api(`POST /api/v1/runs/${run}/retry`)
    for (let second = 0; second < 5; second += 1) await pass(0)
    expect([changesUnderWay(), world.ledger()]).toEqual([[host.id], before])

    await connectHost(world.coordinator, host, world.site.nodes)
    expect(await stored(id)).toMatchObject({ state: { kind: 'done' } })
    await world.until('done')
  })

  it('stops blocking when the host is declared lost, and a later result is still recorded', async () => {
    const { host, id, run } = await restartAndCut()
    await api(`POST /api/v1/runs/${run}/cancel`)
    await declareLost(host)
    expect(await stored(id)).toMatchObject({ state: { kind: 'abandoned', reason: 'lost' } })
    expect(changesUnderWay()).toEqual([])
    expect((await api(`GET /api/v1/runs/${run}`)).text).toContain('declared lost')
    await connectHost(world.coordinator, host, world.site.nodes)
    expect((await api(`GET /api/v1/runs/${run}`)).json['orders']).toContainEqual(
      expect.objectContaining({ id, state: 'done' }),
    )
  })
})
