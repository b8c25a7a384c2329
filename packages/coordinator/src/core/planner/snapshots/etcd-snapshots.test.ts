import { type HostFacts, type HostId, type PlannerInput, serializeSchedules } from '@drover/protocol'
import { buildHost } from '@drover/test/kit/builders/host.ts'
import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { convergedPlannerInput, withFacts } from '@drover/test/kit/builders/member.ts'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { buildRequest } from '@drover/test/kit/builders/request.ts'
import { describe, expect, it } from 'vitest'
import { planRound } from '../plan-round.ts'
import { desiredSnapshotSchedules } from './set-schedule.ts'
import { takeSnapshots } from './take-snapshots.ts'

const IDS = { one: hostIdOf('one'), two: hostIdOf('two'), three: hostIdOf('three') } as const
type Name = keyof typeof IDS
const names = Object.keys(IDS) as Name[]
const hosts = names.map((name, at) => buildHost({ name, ip: `10.0.0.1${String(at + 1)}` }))
const spec = buildSpec({ servers: { names }, snapshots: { schedule: '0 2 * * *', timeZone: 'UTC', keep: 3 } })
const resolved = convergedPlannerInput(buildPlannerInput({ hosts, spec }).input)

/** Builds a healthy etcd cluster with a leader, plus the given overrides. */
const inputOf = (
  overrides: {
    leader?: Name | null
    facts?: Partial<Record<Name, Partial<HostFacts>>>
    requests?: PlannerInput['requests']
  } = {},
): PlannerInput => {
  const { leader = 'one', facts = {}, requests = [] } = overrides
  const changed = withFacts(
    resolved,
    Object.fromEntries(Object.entries(facts).map(([name, fact]) => [IDS[name as Name], fact])) as Record<
      HostId,
      Partial<HostFacts>
    >,
  )
  const view = {
    ...changed.view,
    facts: {
      ...changed.view.facts,
      leader: { value: leader === null ? null : IDS[leader], seenAt: changed.now },
    },
  }
  return { ...changed, view, requests }
}
const snapshotRequest = (failed: readonly HostId[] = []): PlannerInput['requests'] => [
  buildRequest('snapshot', { failed: [...failed] }, { askedBy: 'ada' }),
]
const actionsOf = (input: PlannerInput): readonly string[] =>
  planRound(input).actions.map(({ kind, host }) => `${kind} ${input.view.hosts[host]?.name ?? ''}`)
const taken = (name: string): HostFacts['snapshots'] => ({
  [name]: { cluster: spec.cluster, incarnation: 1 },
})

describe('a requested etcd snapshot', () => {
  it("takes the snapshot on a voting server, preferring one that isn't the leader", () => {
    expect(actionsOf(inputOf())).toEqual([])
    expect(actionsOf(inputOf({ requests: snapshotRequest() }))).toEqual(['snapshot.take two'])
    expect(actionsOf(inputOf({ requests: snapshotRequest(), leader: 'two' }))).toEqual(['snapshot.take one'])
    expect(actionsOf(inputOf({ requests: snapshotRequest(), leader: null }))).toEqual(['snapshot.take one'])
    expect(
      actionsOf(
        inputOf({
          requests: snapshotRequest(),
          facts: { two: { etcd: 'unhealthy' }, three: { etcd: 'none' } },
        }),
      ),
    ).toEqual(['snapshot.take one'])
    expect(planRound(inputOf({ requests: snapshotRequest() })).actions[0]?.params).toMatchObject({
      name: 'manual-aaaaaaaaaaaaaaaa',
      datastore: 'etcd',
      request: 'req-aaaaaaaaaaaaaaaa',
    })
  })

  it('a failed snapshot is retried on another server, until any server has it', () => {
    expect(actionsOf(inputOf({ requests: snapshotRequest([IDS.two]) }))).toEqual(['snapshot.take three'])
    expect(actionsOf(inputOf({ requests: snapshotRequest([IDS.two, IDS.three]) }))).toEqual([
      'snapshot.take one',
    ])
    expect(
      actionsOf(
        inputOf({
          requests: snapshotRequest(),
          facts: { three: { snapshots: taken('manual-aaaaaaaaaaaaaaaa') } },
        }),
      ),
    ).toEqual([])
  })

  it("a requested snapshot isn't started on a second server while the first is still taking it", () => {
    const open = planRound(inputOf({ requests: snapshotRequest() })).actions.map((one) => ({
      ...one,
      endedAt: null,
    }))
    expect(open.map(({ host }) => host)).toEqual([IDS.two])
    expect(actionsOf({ ...inputOf({ requests: snapshotRequest(), leader: 'two' }), open })).toEqual([])
    expect(
      actionsOf({ ...inputOf({ requests: snapshotRequest(), facts: { two: { etcd: 'none' } } }), open }),
    ).toEqual([])
  })

  it('a requested snapshot waits when no etcd member is voting', () => {
    const silent = { etcd: 'unhealthy' } as const
    const input = inputOf({ requests: snapshotRequest(), facts: { one: silent, two: silent, three: silent } })
    expect(takeSnapshots.decide(input)).toMatchObject({ kind: 'wait', waits: [{ key: `member@${IDS.one}` }] })
  })
})

describe('the snapshot before a k3s upgrade on etcd', () => {
  const old = resolved.view.hosts[IDS.one]?.own.k3s
  const k3s = old === undefined || old === null ? null : { ...old, current: false, runs: 'v1.35.1+k3s1' }
  const due = { k3s }
  const name = `before-${spec.k3s.version.replaceAll('+', '-')}-1`

  it('an upgrade takes one snapshot before any server restarts, and restarts the leader last', () => {
    expect(actionsOf(inputOf({ facts: { one: due, two: due, three: due } }))).toEqual(['snapshot.take one'])
    expect(
      actionsOf(inputOf({ facts: { one: due, two: due, three: due }, requests: [] })).filter((line) =>
        line.startsWith('k3s.start'),
      ),
    ).toEqual([])
    expect(
      actionsOf(inputOf({ facts: { one: { ...due, snapshots: taken(name) }, two: due, three: due } })),
    ).toEqual(['k3s.start two'])
    expect(actionsOf(inputOf({ facts: { two: due, one: { snapshots: taken(name) }, three: due } }))).toEqual([
      'k3s.start two',
    ])
  })

  it('takes no second snapshot while one server is already taking it', () => {
    const input = inputOf({ facts: { two: due } })
    const action = planRound(input).actions.find(({ kind }) => kind === 'snapshot.take')
    expect(action?.host).toBe(IDS.two)
    const open = action === undefined ? [] : [{ ...action, endedAt: null }]
    expect(actionsOf({ ...inputOf({ facts: { one: due, two: due, three: due } }), open })).toEqual([])
  })

  it('the pre-upgrade snapshot is taken by a voting server, and skipped if none is voting', () => {
    expect(actionsOf(inputOf({ facts: { one: { ...due, etcd: 'unhealthy' } } }))).toEqual([
      'snapshot.take two',
    ])
    const down = { ...due, etcd: 'unhealthy' } as const
    expect(actionsOf(inputOf({ facts: { one: down, two: down, three: down } }))).toEqual(['k3s.start one'])
  })
})

describe('snapshot schedules of etcd servers', () => {
  it('snapshot schedules are staggered 10 minutes per server, or 20 seconds if they are frequent', () => {
    const offsets = (schedule: string): unknown[] =>
      [0, 1, 2, 5, 6].map(
        (serverIndex) =>
          desiredSnapshotSchedules(
            { ...spec, snapshots: { schedule, timeZone: 'UTC', keep: 3 } },
            serverIndex,
          )[0]?.offsetS,
      )
    expect(offsets('0 2 * * *')).toEqual([undefined, 600, 1200, 3000, undefined])
    expect(offsets('*/5 * * * *')).toEqual([undefined, 20, 40, 40, undefined])
    expect(desiredSnapshotSchedules(spec, 1)).toMatchObject([{ params: { datastore: 'etcd' }, jitterS: 300 }])
  })

  it("a server's snapshot schedule is corrected if it is in another server's time slot", () => {
    expect(
      actionsOf(
        inputOf({ facts: { three: { schedule: serializeSchedules(desiredSnapshotSchedules(spec, 1)) } } }),
      ),
    ).toEqual(['schedule.set three'])
    expect(
      actionsOf(
        inputOf({ facts: { three: { schedule: serializeSchedules(desiredSnapshotSchedules(spec, 2)) } } }),
      ),
    ).toEqual([])
  })
})

describe('snapshot deletion', () => {
  const deletion = (host?: HostId): PlannerInput['requests'] => [
    buildRequest(
      'delete-snapshot',
      { snapshot: 'snapshot-1', ...(host === undefined ? {} : { host }) },
      { askedBy: 'ada' },
    ),
  ]
  const facts = { one: { snapshots: taken('snapshot-1') }, three: { snapshots: taken('snapshot-1') } }

  it('a snapshot is deleted from every server that has it, or only from the named server', () => {
    expect(actionsOf(inputOf({ facts, requests: deletion() }))).toEqual([
      'snapshot.delete one',
      'snapshot.delete three',
    ])
    expect(actionsOf(inputOf({ facts, requests: deletion(IDS.three) }))).toEqual(['snapshot.delete three'])
    expect(actionsOf(inputOf({ requests: deletion() }))).toEqual([])
  })
})
