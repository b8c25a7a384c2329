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
})
