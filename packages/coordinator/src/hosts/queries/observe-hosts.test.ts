import type { HostId } from '@drover/protocol'
import {
  advanceOneSecond,
  enrolThreeServersAndWorker,
  LARGE_SPEC,
} from '@drover/test/kit/coordinator/drive.ts'
import { processOrders } from '@drover/test/kit/coordinator/scripted-host.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { beforeEach, describe, expect, it } from 'vitest'
import { applyChanges } from '../../fleet/state/apply-changes.ts'
import { noteFactsReport, requestEtcdFacts, updateWatches } from './observe-hosts.ts'

const fixture = useSite(enrolThreeServersAndWorker)
const rowOf = (id: HostId) => fixture.coordinator.context.state.hosts.get(id) ?? expect.unreachable()
/** Returns the requests that a host got since the last call. */
const requestsTo = (id: HostId) =>
  (fixture.coordinator.hub.sent.get(id)?.splice(0) ?? [])
    .filter(({ t }) => t === 'observe')
    .map(({ body }) => body)

describe('on a running cluster', () => {
  let id: HostId
  beforeEach(async () => {
    await fixture.approve(await fixture.forecast(LARGE_SPEC))
    await fixture.until('done')
    id = fixture.site.hosts[0].id
    requestsTo(id)
  })

  it('a server whose report is old is asked once, and awaited for up to 5 s', () => {
    const { context, clock } = fixture.coordinator
    const awaitedAfter = (ms: number) => (clock.advance(ms), requestEtcdFacts(context, [id]).length > 0)
    expect([1000, 14_000, 250, 4_000].map(awaitedAfter)).toEqual([false, true, true, true])
    expect(requestsTo(id)).toEqual([{ everyMs: 1000, forMs: 0 }])
    expect(awaitedAfter(1000)).toBe(false)
  })

  it('a watch is sent, renewed after 10 s and ended', () => {
    const { context, clock } = fixture.coordinator
    for (const ms of [0, 9000, 1000]) {
      clock.advance(ms)
      updateWatches(context, [id], { everyMs: 250, hosts: new Map([[id, ['etcd']]]) })
    }
    for (const _ of [1, 2]) updateWatches(context, [id], { everyMs: 250, hosts: new Map() })
    const start = { everyMs: 250, forMs: 20_000, watch: ['etcd'] }
    expect(requestsTo(id)).toEqual([start, start, { everyMs: 250, forMs: 0, watch: [] }])
  })
})

it('only the first report after a step wakes the planner, and one that is too early is asked for again', async () => {
  const { coordinator, site } = fixture
  const { context, clock } = coordinator
  const [host] = site.hosts
  await fixture.approve(await fixture.forecast(LARGE_SPEC))
  await advanceOneSecond(coordinator, site)
  const endedAt =
    context.state.orders.where('host', host.id).find((order) => order.endedAt !== null)?.endedAt ?? 0
  const report = (seenAt: number) => {
    const before = rowOf(host.id)
    applyChanges(context.state, {
      hosts: [{ ...before, facts: before.facts && { ...before.facts, seenAt } }],
    })
    requestsTo(host.id)
    return [noteFactsReport(context, before), requestsTo(host.id).length]
  }
  clock.advance(100)
  report(endedAt - 500)
  expect([-5, 50, 80].map((ms) => report(endedAt + ms))).toEqual([
    [true, 1],
    [true, 0],
    [false, 0],
  ])
})

it("no server joins etcd while a member's report is more than 5 s old", async () => {
  const { coordinator, site } = fixture
  const starts = () =>
    site.hosts.filter(
      ({ id, name }) =>
        name !== 'node-2' &&
        coordinator.context.state.orders.where('host', id).some(({ kind }) => kind === 'k3s.start'),
    )
  await fixture.approve(await fixture.forecast(LARGE_SPEC))
  while (starts().length === 0) await advanceOneSecond(coordinator, site)
  const [first] = starts()
  while (starts().length === 1) await advanceOneSecond(coordinator, site)
  coordinator.clock.advance(1000)
  for (const host of site.hosts) await processOrders(coordinator, host, site.nodes)
  requestsTo(first.id)
  const others = site.hosts.filter((host) => host !== first)
  for (let second = 0; second < 20; second += 1) {
    coordinator.clock.advance(second === 0 ? 6000 : 1000)
    for (const host of others) await processOrders(coordinator, host, site.nodes)
    await coordinator.plan()
  }
  expect([starts().length, requestsTo(first.id)]).toEqual([
    2,
    expect.arrayContaining([{ everyMs: 1000, forMs: 0 }]),
  ])
  await processOrders(coordinator, first, site.nodes)
  await coordinator.plan()
  expect(starts()).toHaveLength(3)
})
