import type { Forecast, HostId } from '@drover/protocol'
import { enrolLarge, SMALL } from '@drover/test/kit/coordinator/drive.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { describe, expect, it } from 'vitest'
import { paceMembers } from './pace-members.ts'

const runOf = (kind: string): Forecast =>
  ({ phases: [{ lines: [{ action: { kind, class: 'membership' } }] }] }) as unknown as Forecast

describe('fast reporting on idle servers', () => {
  const world = useSite(enrolLarge)

  it.each([
    ['k3s.start', 1_000],
    ['etcd.promote', 250],
  ])(
    'is requested once for a run with %s, and servers get 5 s to respond before they count as unreachable',
    async (kind, everyMs) => {
      await world.approve(await world.forecast(SMALL))
      await world.until('done')
      const { context, clock, hub } = world.coordinator
      const { roles = {}, seed } = context.world.clusters.get('home')?.settled ?? {}
      const awaitedAfter = (ms: number): boolean => {
        clock.advance(ms)
        return paceMembers(context, roles, runOf(kind)).length > 0
      }
      hub.sent.get(seed as HostId)?.splice(0)
      expect([15_000, 250, 4_000, 1_000].map(awaitedAfter)).toEqual([true, true, true, false])
      expect(hub.sent.get(seed as HostId)).toMatchObject([{ t: 'observe', body: { everyMs } }])
    },
  )
})
