import { type Finding, type HostId, serializeSchedules, type ResolvedConfig } from '@drover/protocol'
import { describe, expect, it } from 'vitest'
import { desiredSnapshotSchedules } from '../../core/planner/snapshots/set-schedule.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { HostRow } from '../../store/hosts.ts'
import { type ScheduledJob, scheduledJobOf } from '../../store/backups/scheduled-job.ts'
import type { OrderRow } from '../../store/orders.ts'
import { emptyFleetState, type FleetState } from '../../fleet/state/fleet-state.ts'
import { scheduledJobsView } from './scheduled-jobs.ts'
import { findFailedScheduledJobs } from '../findings/snapshots.ts'
import { schedulesView } from './schedules.ts'

const ONE = 'h-aaaaaaaaaaaaaaaa' as HostId
const NOON = Date.parse('2026-11-21T12:00:00Z')
const HOUR = 3_600_000
const cluster = {
  name: 'home',
  createdAt: NOON - 48 * HOUR,
  resolved: { roles: { [ONE]: 'server' } } as Partial<ResolvedConfig>,
} as unknown as ClusterRow
const spec = {
  snapshots: { schedule: '0 * * * *', timeZone: 'UTC', keep: 3 },
  datastore: 'sqlite',
  servers: { count: 1 },
} as const
const FULL = {
  kind: 'failed',
  at: NOON,
  code: 'step.space',
  message: 'the disk is full',
  evidence: '',
  undone: 'undone',
  elapsedMs: 1,
} as const

/** Builds a finished attempt of the job scheduled `hours` before noon. */
const row = (hours: number, change: Partial<OrderRow> = {}): ScheduledJob => {
  const at = NOON - hours * HOUR
  const time = new Date(at).toISOString().slice(0, 16).replaceAll(/[-:]/g, '').toLowerCase()
  const job = scheduledJobOf({
    id: `${ONE}/sched-snapshot-${time}z/${String(change.attempt ?? 1)}`,
    cluster: 'home',
    attempt: 1,
    state: FULL,
    createdAt: at,
    endedAt: at + 9,
    ...change,
  })
  if (job === null) throw new Error('this has not ended')
  return job
}
const stateWith = (rows: readonly ScheduledJob[], facts: object = {}): FleetState => {
  const state = emptyFleetState()
  state.clusters.set('home', cluster)
  state.scheduledJobs.set(ONE, rows)
  const schedule = { text: serializeSchedules(desiredSnapshotSchedules(spec, 0)), fired: {} }
  state.hosts.set(ONE, {
    id: ONE,
    name: 'one',
    facts: { value: { facts: { schedule, ...facts } }, seenAt: 0 },
  } as unknown as HostRow)
  return state
}
const done = { kind: 'done', at: NOON, result: {}, recovered: false, elapsedMs: 1 } as const

describe('scheduledJobsView', () => {
  it('scheduledJobsView lists the next scheduled snapshot, then the last attempt of each past one', () => {
    const shown = scheduledJobsView(stateWith([row(1, { attempt: 2, state: done }), row(1), row(2)]), NOON)
    expect(
      shown.map(({ state, planned, attempts, message }) => [
        state,
        (NOON - planned) / HOUR,
        attempts,
        message,
      ]),
    ).toEqual([
      ['due', -1, 0, null],
      ['done', 1, 2, null],
      ['failed', 2, 1, 'the disk is full'],
    ])
    expect(shown[1]).toMatchObject({
      cluster: 'home',
      host: 'one',
      schedule: 'snapshot',
      snapshot: 'snapshot-20261121t1100z',
      endedAt: NOON - HOUR + 9,
    })
  })

  it('scheduledJobsView lists at most 20 past jobs, and none from a deleted cluster of the same name', () => {
    expect(
      scheduledJobsView(stateWith(Array.from({ length: 30 }, (_, index) => row(index))), NOON),
    ).toHaveLength(21)
    expect(scheduledJobsView(stateWith([row(49), row(1, { cluster: 'other' })]), NOON)).toHaveLength(1)
    expect(scheduledJobsView(stateWith([row(1, { id: 'nonsense' })]), NOON)).toHaveLength(1)
  })
})

const missedIn = (state: FleetState): Finding[] =>
  findFailedScheduledJobs(state, cluster, schedulesView(state, cluster, NOON))

describe('findFailedScheduledJobs', () => {
  const SNAPSHOT = { cluster: 'home', opens: true, grade: 'consistent', at: NOON }
  const countFindings = (rows: readonly ScheduledJob[], facts: object = {}): number =>
    missedIn(stateWith(rows, facts)).length

  it('a failed scheduled snapshot is reported until any good snapshot is taken', () => {
    expect(missedIn(stateWith([row(1), row(2, { state: done })]))).toMatchObject([
      {
        level: 'note',
        said: { code: 'finding.no-snapshot', args: { host: 'one', tries: 1, planned: '2026-11-21T11:00Z' } },
      },
    ])
    expect([
      countFindings([]),
      countFindings([row(1, { state: done }), row(2)]),
      countFindings([row(1)], { snapshots: [SNAPSHOT] }),
    ]).toEqual([0, 0, 0])
  })

  it.each([
    ['older', { at: NOON - 2 * HOUR }],
    ['degraded', { grade: 'degraded' }],
    ['of another token', { opens: false }],
    ['of another cluster', { cluster: 'other' }],
  ])('a failed scheduled snapshot is still reported when the only snapshot is %s', (_name, change) => {
    expect(countFindings([row(1)], { snapshots: [{ ...SNAPSHOT, ...change }] })).toBe(1)
  })

  it("a failed scheduled snapshot isn't reported once the host no longer has that schedule", () => {
    expect(countFindings([row(1)], { schedule: null })).toBe(0)
  })
})
