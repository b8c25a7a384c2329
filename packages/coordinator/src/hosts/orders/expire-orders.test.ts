import { callApi } from '@drover/test/kit/coordinator/call-api.ts'
import { orderBackupUpload, snapshotMetadataFor } from '@drover/test/kit/coordinator/backup-order.ts'
import {
  enrolThreeServersAndWorker,
  LARGE_SPEC,
  advanceOneSecond,
} from '@drover/test/kit/coordinator/drive.ts'
import {
  executeNewOrders,
  connectHost,
  disconnectHost,
  enrolHost,
  makeScriptedHost,
  unstartedOrdersOf,
} from '@drover/test/kit/coordinator/scripted-host.ts'
import type { ScriptedHost } from '@drover/test/kit/coordinator/scripted-host-types.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { describe, expect, it } from 'vitest'
import { readOrder } from '../../store/orders.ts'
import { openOrders } from '../../clusters/open-orders.ts'
import { expireOrders } from './expire-orders.ts'

const MINUTE_MS = 60_000
const SNAPSHOT = snapshotMetadataFor(new Uint8Array(1))

const fixture = useSite(enrolThreeServersAndWorker)
const api = (route: `${'GET' | 'POST' | 'DELETE'} /${string}`, body?: object) =>
  callApi(fixture.coordinator, route, { token: fixture.admin, ...(body === undefined ? {} : { body }) })
const stored = (id: string) => readOrder(fixture.coordinator.context.db, id)

const bringUp = async () => {
  await fixture.approve(await fixture.forecast(LARGE_SPEC))
  await fixture.until('done')
  await advanceOneSecond(fixture.coordinator, fixture.site)
}
/** Advances the clock while the connected hosts keep reporting. */
const advanceTime = async (ms: number) => {
  fixture.coordinator.clock.advance(ms)
  await advanceOneSecond(fixture.coordinator, fixture.site)
  await expireOrders(fixture.coordinator.context)
}
const declareLost = async (host: ScriptedHost) => {
  delete fixture.site.nodes[host.name]
  await enrolHost(
    fixture.coordinator,
    makeScriptedHost({ name: 'spare', ip: '10.0.0.19', labels: { role: 'server' } }),
  )
  await advanceOneSecond(fixture.coordinator, fixture.site)
  const plan = await api(`POST /api/v1/hosts/${host.name}/replacement`, { with: 'spare' })
  expect(await fixture.approve(plan)).toMatchObject({ status: 201 })
  await expireOrders(fixture.coordinator.context)
}

describe('a backup upload order', () => {
  it('a backup upload is abandoned, and never resent, once its host is unreachable for a minute', async () => {
    await bringUp()
    const [server] = fixture.site.hosts
    const { id } = await orderBackupUpload(fixture.coordinator, server, SNAPSHOT)
    await disconnectHost(fixture.coordinator, server)
    await advanceTime(50_000)
    expect(await stored(id)).toMatchObject({ endedAt: null })
    await advanceTime(10_000)
    const endedAt = fixture.coordinator.clock.now()
    expect(await stored(id)).toMatchObject({ state: { kind: 'abandoned', reason: 'unreachable' }, endedAt })
    fixture.coordinator.hub.sent.clear()
    await connectHost(fixture.coordinator, server, fixture.site.nodes)
    expect(unstartedOrdersOf(fixture.coordinator, server)).toEqual([])
  })

  it('a backup upload order is abandoned when its host is removed', async () => {
    const [host] = fixture.site.hosts
    const { id } = await orderBackupUpload(fixture.coordinator, host, SNAPSHOT)
    expect(await api(`DELETE /api/v1/hosts/${host.name}`)).toMatchObject({ status: 200 })
    await expireOrders(fixture.coordinator.context)
    expect(await stored(id)).toMatchObject({ state: { kind: 'abandoned', reason: 'removed' } })
  })

  it('a backup upload order is abandoned at its deadline although its host is connected', async () => {
    await bringUp()
    const { id } = await orderBackupUpload(fixture.coordinator, fixture.site.hosts[0], SNAPSHOT)
    const kinds = []
    for (const minutes of [76, 2]) {
      fixture.coordinator.clock.advance(minutes * MINUTE_MS)
      await expireOrders(fixture.coordinator.context)
      kinds.push((await stored(id))?.endedAt === null ? 'open' : (await stored(id))?.state.kind)
    }
    expect(kinds).toEqual(['open', 'abandoned'])
  })
})

describe('a restart order on an unreachable server', () => {
  /** The server executes the restart but disconnects before it reports. Then the deadline passes. */
  const restartAndCut = async () => {
    await bringUp()
    const { coordinator, site } = fixture
    const run = await fixture.approve(
      await fixture.forecast(`${LARGE_SPEC}options: { kubelet-arg: [max-pods=99] }\n`),
    )
    const restarting = () =>
      site.hosts.find((host) => unstartedOrdersOf(coordinator, host).some(({ kind }) => kind === 'k3s.start'))
    for (let second = 0; second < 30 && restarting() === undefined; second += 1) {
      await advanceOneSecond(coordinator, site)
      await coordinator.plan()
    }
    const host = restarting()
    const id = host && unstartedOrdersOf(coordinator, host)[0]?.id
    if (host === undefined || id === undefined) throw new Error('no server restarts')
    executeNewOrders(coordinator, host, site.nodes)
    await disconnectHost(coordinator, host)
    await advanceTime(30 * MINUTE_MS)
    return { host, id, run: String(run.json['id']) }
  }
  const changesInProgress = () =>
    openOrders(fixture.coordinator.context.state, 'home')
      .filter(({ endedAt }) => endedAt === null)
      .map(({ change }) => change)

  it('an overdue k3s restart on an unreachable server blocks other changes until its result arrives', async () => {
    const { host, id, run } = await restartAndCut()
    expect((await api(`GET /api/v1/runs/${run}`)).json['orders']).toContainEqual(
      expect.objectContaining({
        id,
        state: 'abandoned',
        detail: expect.stringContaining('may still be running') as string,
      }),
    )
    await fixture.until('asking')
    const before = fixture.ledger()
    await api(`POST /api/v1/runs/${run}/retry`)
    for (let second = 0; second < 5; second += 1) await advanceTime(0)
    expect([changesInProgress(), fixture.ledger()]).toEqual([[host.id], before])

    await connectHost(fixture.coordinator, host, fixture.site.nodes)
    expect(await stored(id)).toMatchObject({ state: { kind: 'done' } })
    await fixture.until('done')
  })

  it('an overdue k3s restart stops blocking once its host is declared lost; a late result is recorded', async () => {
    const { host, id, run } = await restartAndCut()
    await api(`POST /api/v1/runs/${run}/cancel`)
    await declareLost(host)
    expect(await stored(id)).toMatchObject({ state: { kind: 'abandoned', reason: 'lost' } })
    expect(changesInProgress()).toEqual([])
    expect((await api(`GET /api/v1/runs/${run}`)).text).toContain('declared lost')
    await connectHost(fixture.coordinator, host, fixture.site.nodes)
    expect((await api(`GET /api/v1/runs/${run}`)).json['orders']).toContainEqual(
      expect.objectContaining({ id, state: 'done' }),
    )
  })
})
