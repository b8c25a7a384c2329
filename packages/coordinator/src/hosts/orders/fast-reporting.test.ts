import type { HostId } from '@drover/protocol'
import { enrolThreeServersAndWorker, SMALL_SPEC } from '@drover/test/kit/coordinator/drive.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { describe, expect, it } from 'vitest'
import { requestFastReporting } from './fast-reporting.ts'

describe('fast reporting on idle servers', () => {
  const fixture = useSite(enrolThreeServersAndWorker)

  it('asks servers once to report every second, then waits up to 5 s for their reports', async () => {
    await fixture.approve(await fixture.forecast(SMALL_SPEC))
    await fixture.until('done')
    const { context, clock, hub } = fixture.coordinator
    const { roles = {}, seed } = context.state.clusters.get('home')?.resolved ?? {}
    const awaitedAfter = (ms: number): boolean => {
      clock.advance(ms)
      return requestFastReporting(context, roles).length > 0
    }
    hub.sent.get(seed as HostId)?.splice(0)
    expect([15_000, 250, 4_000, 1_000].map(awaitedAfter)).toEqual([true, true, true, false])
    expect(hub.sent.get(seed as HostId)).toMatchObject([{ t: 'observe', body: { everyMs: 1_000 } }])
  })

  it("an agent isn't asked to report faster before k3s starts on it", async () => {
    await fixture.approve(await fixture.forecast(SMALL_SPEC))
    await fixture.until('done')
    const { context, hub } = fixture.coordinator
    const { roles = {} } = context.state.clusters.get('home')?.resolved ?? {}
    const agent = Object.keys(roles).find((id) => roles[id] === 'agent')
    const sent = hub.sent.get(agent).map(({ t }) => t)
    const sinceFirstOrder = sent.slice(sent.indexOf('order')).filter((t) => t === 'order' || t === 'observe')
    expect(sinceFirstOrder.slice(0, 4)).toEqual(['order', 'order', 'order', 'observe'])
  })
})
