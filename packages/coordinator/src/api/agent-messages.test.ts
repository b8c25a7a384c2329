import { factsMessageOf } from '@drover/test/kit/coordinator/scripted-host.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { expect, it } from 'vitest'
import { awaitedChecksOf } from '../hosts/queries/request-reports.ts'

const fixture = useSite()
const arrival = { id: 'x', waitedMs: 0 }

it("a heartbeat confirms the facts and Nodes of its own session's last report, and only with their age", async () => {
  await fixture.startRun()
  await fixture.until('done')
  const { context, clock, handlers, hub } = fixture.coordinator
  const [server] = fixture.site.hosts
  const factsAfter = async (fields: object) => {
    clock.advance(30_000)
    const body = { uptimeS: 1, wallTime: clock.now(), openOrders: 0, ...fields }
    await handlers.heartbeat(hub.session(server.id), body, arrival)
    return context.state.hosts.get(server.id)?.facts
  }
  const before = context.state.hosts.get(server.id)?.facts
  expect(await factsAfter({})).toBe(before)
  const confirmed = await factsAfter({ factsAgeMs: 200 })
  expect(confirmed?.seenAt).toBe(clock.now() - 200)
  expect(confirmed?.value).toBe(before?.value)
  expect(Object.keys(confirmed?.value.cluster?.nodes ?? {})).toHaveLength(2)

  await handlers.facts(hub.session(server.id), { ...factsMessageOf(server), checkedNow: true }, arrival)
  awaitedChecksOf(context.state).add(server.id)
  const last = await factsAfter({ factsAgeMs: 0 })
  expect(awaitedChecksOf(context.state)).toContain(server.id)

  hub.connect(server.id)
  expect(await factsAfter({ factsAgeMs: 0 })).toBe(last)
})
