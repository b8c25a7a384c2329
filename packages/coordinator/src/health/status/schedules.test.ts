import { type HostId, serializeSchedules, type ResolvedConfig } from '@drover/protocol'
import { describe, expect, it } from 'vitest'
import { desiredSnapshotSchedules } from '../../core/planner/snapshots/set-schedule.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'
import { emptyFleetState } from '../../fleet/state/fleet-state.ts'
import { schedulesView } from './schedules.ts'

const ONE = 'h-aaaaaaaaaaaaaaaa' as HostId
const NOON = Date.parse('2026-11-21T12:00:00Z')
const cluster = {
  resolved: { roles: { [ONE]: 'server' } } as Partial<ResolvedConfig>,
} as unknown as ClusterRow
const spec = {
  snapshots: { schedule: '30 2 * * *', timeZone: 'Europe/Berlin', keep: 3 },
  datastore: 'sqlite',
  servers: { count: 1 },
} as const

const viewOf = (schedule: object | null | undefined): ReturnType<typeof schedulesView> => {
  const state = emptyFleetState()
  state.hosts.set(ONE, {
    id: ONE,
    name: 'one',
    facts: { value: { facts: { schedule } }, seenAt: 0 },
  } as unknown as HostRow)
  return schedulesView(state, cluster, NOON)
}

describe('schedulesView', () => {
  it("schedulesView lists a server's reported schedule with its next run time", () => {
    const text = serializeSchedules(desiredSnapshotSchedules(spec, 0))
    expect(viewOf({ text, fired: { snapshot: NOON - 1 } })).toEqual([
      {
        host: 'one',
        name: 'snapshot',
        cron: '30 2 * * *',
        timeZone: 'Europe/Berlin',
        keep: 3,
        offsetS: 0,
        lastAt: NOON - 1,
        nextAt: Date.parse('2026-11-22T01:30:00Z'),
      },
    ])
    expect(viewOf({ text: text?.replace('Europe/Berlin', 'Europe/Nowhere'), fired: {} })).toMatchObject([
      { lastAt: null, nextAt: null },
    ])
  })

  it.each([[undefined], [null], [{ text: '{', fired: {} }], [{ text: '[{}]', fired: {} }]])(
    "schedulesView lists nothing when a host's schedule report is missing or invalid: %j",
    (schedule) => {
      expect(viewOf(schedule)).toEqual([])
      expect(schedulesView(emptyFleetState(), cluster, NOON)).toEqual([])
    },
  )
})
