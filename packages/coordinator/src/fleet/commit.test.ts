import { sql } from 'kysely'
import { type HostId, createMessage } from '@drover/protocol'
import { buildPlannerInput } from '@drover/test/kit/builders/planner-input.ts'
import { buildSpec } from '@drover/test/kit/builders/spec.ts'
import { startTestCoordinator, type TestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import { enrolHost, makeScriptedHost } from '@drover/test/kit/coordinator/scripted-host.ts'
import { isOnPostgres } from '@drover/test/kit/postgres/test-databases.ts'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { commit, commitHostReport } from './commit.ts'
import type { Changes } from '../store/changes.ts'
import type { ClusterRow } from '../store/clusters.ts'
import { readEvents } from '../store/events.ts'
import { insertPlan } from '../store/plans.ts'
import type { HostRow } from '../store/hosts.ts'
import type { OrderRow } from '../store/orders.ts'
import type { RequestRow } from '../store/requests.ts'
import { readRun, type RunRow } from '../store/runs.ts'
import { flushHostReports } from './host-reports.ts'
import { loadFleetState } from '../app/startup/load-state.ts'
import type { FleetState } from './state/fleet-state.ts'

const fixture = {} as { coordinator: TestCoordinator; host: HostRow; commits: string[]; dies: boolean }

beforeEach(async () => {
  Object.assign(fixture, { commits: [], dies: false })
  fixture.coordinator = await startTestCoordinator({
    onCommit: (when) => {
      fixture.commits.push(when)
      if (fixture.dies) throw new Error('killed')
    },
  })
  const host = makeScriptedHost({ name: 'node-1', ip: '10.0.0.11' })
  await enrolHost(fixture.coordinator, host)
  await flushHostReports(fixture.coordinator.context)
  const row = fixture.coordinator.context.state.hosts.get(host.id)
  if (row === undefined) throw new Error('not enrolled')
  fixture.host = row
  fixture.commits.length = 0
})
afterEach(() => fixture.coordinator.remove())

const change = (changes: Changes): Promise<void> => commit(fixture.coordinator.context, changes)

const CLUSTER: ClusterRow = {
  name: 'home',
  uid: 'home.1',
  revision: 1,
  generation: 1,
  spec: buildSpec(),
  resolved: buildPlannerInput({ hosts: [] }).resolved,
  createdAt: 1,
}
const run = (id: string, more: Partial<RunRow> = {}): RunRow => ({
  id: id as RunRow['id'],
  cluster: 'home',
  planId: 'fc-a' as RunRow['planId'],
  state: { kind: 'running' },
  attempts: {},
  kind: 'spec',
  origin: 'user',
  approvedBy: 'me',
  startedAt: 1,
  endedAt: null,
  ...more,
})
const DONE = { kind: 'done', at: 9, result: { at: 8 }, recovered: false, elapsedMs: 1 } as const
const order = (id: string, more: Partial<OrderRow> = {}): OrderRow => ({
  id,
  run: 'run-a',
  request: null,
  cluster: 'home',
  host: fixture.host.id,
  kind: 'k3s.start',
  actionKey: id,
  class: 'disrupt',
  change: null,
  attempt: 1,
  state: { kind: 'queued' },
  bytes: new Uint8Array([1]),
  signature: new Uint8Array([2]),
  createdAt: 5,
  endedAt: null,
  ...more,
})
const request = (id: string, more: object = {}): RequestRow =>
  ({
    id,
    kind: 'snapshot',
    cluster: 'home',
    params: { failed: [] },
    askedBy: 'me',
    askedAt: 1,
    state: 'open',
    message: null,
    answer: null,
    ...more,
  }) as unknown as RequestRow

const FORECAST = {
  id: 'fc-a',
  cluster: 'home',
  hash: 'f',
  bytes: Buffer.from('{}'),
  created_at: 1,
  created_by: 'me',
  approved_at: null,
  approved_by: null,
  base: null,
}

/** Picks the parts of the state that mirror the database. */
const persistedPartOf = ({
  hosts,
  clusters,
  runs,
  recentRuns,
  orders,
  requests,
  waiting,
  scheduledJobs,
}: FleetState): unknown => ({
  hosts,
  clusters,
  runs,
  recentRuns,
  orders,
  requests,
  waiting: new Map([...waiting].filter(([, since]) => since.size > 0)),
  scheduledJobs: new Map([...scheduledJobs].filter(([, rows]) => rows.length > 0)),
})

/** Loads the state from the database, as a restarted coordinator would. */
const read = async (): Promise<unknown> => {
  const { db, backups, now } = fixture.coordinator.context
  return persistedPartOf(await loadFleetState(db, now(), backups))
}

describe('commit', () => {
  it('after any commit, the in-memory state equals what a restart would load from the database', async () => {
    const { context } = fixture.coordinator
    await insertPlan(context.db, FORECAST)
    const fired = `${fixture.host.id}/sched-snapshot-20260101t0000z/1`
    const steps: readonly Changes[] = [
      { clusters: [CLUSTER], runs: [run('run-a')], orders: [order('ord-a')] },
      {
        hosts: [{ ...fixture.host, labels: { site: 'a' } }],
        waits: [{ cluster: 'home', since: new Map([['w', 3]]) }],
      },
      { requests: [request('req-a'), request('req-b')], fences: [{ resource: 'host/a', value: 3 }] },
      {
        scheduledJobs: [
          order(fired, { run: null, endedAt: 9, state: DONE }),
          order(`${fixture.host.id}/prune-a/1`, { endedAt: 9 }),
        ],
        settings: [{ key: 'join-token-pin/colour', value: 'green' }],
      },
      {
        runs: [
          run('run-a', { state: { kind: 'superseded', by: 'run-b' as RunRow['id'] }, endedAt: 7 }),
          run('run-b', { startedAt: 7 }),
        ],
        requests: [request('req-a', { state: 'done' })],
        orders: [order('ord-a', { state: { kind: 'sent', at: 6 } })],
      },
      { waits: [{ cluster: 'home', since: new Map() }] },
      { deletedClusters: ['home'], hosts: [{ ...fixture.host, state: 'revoked' }] },
    ]
    for (const changes of steps) {
      await change(changes)
      const { orders, ...others } = persistedPartOf(context.state) as Record<string, unknown>
      const { orders: stored, ...rest } = (await read()) as Record<string, unknown>
      expect(others).toEqual(rest)
      // Compare only `ord-` ids: a restart also loads the results of hosts' scheduled jobs, which the running
      // state doesn't keep in `orders`.
      expect([...(orders as Map<string, OrderRow>).keys()]).toEqual(
        [...(stored as Map<string, OrderRow>).keys()].filter((id) => id.startsWith('ord-')),
      )
    }
    expect(fixture.commits).toHaveLength(2 * steps.length + 2)
  })

  it("keeps a cluster's newest run in the state when an older run is updated", async () => {
    const { context } = fixture.coordinator
    await insertPlan(context.db, FORECAST)
    await change({ runs: [run('run-a', { endedAt: 2 }), run('run-b', { startedAt: 7 })] })
    await change({
      runs: [
        run('run-a', { endedAt: 2, state: { kind: 'failed', said: createMessage('why.snapshot.copy') } }),
      ],
    })
    expect(context.state.runs.get('home')?.id).toBe('run-b')
    expect((await readRun(context.db, 'run-a'))?.state.kind).toBe('failed')
  })

  it('commit publishes events only after storing them and updating the in-memory state', async () => {
    const { context } = fixture.coordinator
    const seen: unknown[] = []
    context.listen(({ seq, host }) =>
      seen.push([seq, host, context.state.hosts.get(fixture.host.id)?.labels]),
    )
    const message = createMessage('host.online', { host: 'node-1' })
    await change({
      hosts: [{ ...fixture.host, labels: { site: 'b' } }],
      events: [{ at: 1, host: 'node-1', said: message }],
    })
    const [last] = (await readEvents(context.db, 0, 100)).slice(-1)
    expect(seen).toEqual([[last?.seq, 'node-1', { site: 'b' }]])
  })

  it.skipIf(isOnPostgres())(
    'on a full disk, commit sets the disk-full flag and host reports are still applied in memory',
    async () => {
      const { context } = fixture.coordinator
      const pages = async (pragma: string): Promise<unknown> =>
        (await sql.raw(`PRAGMA ${pragma}`).execute(context.db)).rows
      const [count] = (await pages('page_count')) as { page_count: number }[]
      await pages(`max_page_count = ${String(count?.page_count)}`)
      const full = { settings: [{ key: 'join-token-pin/long', value: 'x'.repeat(1_000_000) }] }
      await expect(change(full)).rejects.toMatchObject({ code: 'SQLITE_FULL' })
      expect(context.state.disk.isFull).toBe(true)
      const labels = { site: 'x'.repeat(1_000_000) }
      await commitHostReport(context, { hosts: [{ ...fixture.host, labels }] })
      expect(context.state.hosts.get(fixture.host.id)?.labels).toEqual(labels)
      await pages('max_page_count = 1000000')
      await change(full)
      expect(context.state.disk.isFull).toBe(false)
    },
  )

  it('a failed commit changes neither the database nor the in-memory state, and publishes no event', async () => {
    const { context } = fixture.coordinator
    const seen: unknown[] = []
    context.listen((event) => seen.push(event))
    const before = await read()
    const changes: Changes = {
      hosts: [{ ...fixture.host, id: 'h-new' as HostId, name: 'new', publicKey: new Uint8Array(32) }],
      events: [{ at: 1, said: createMessage('run.resumed') }],
    }
    const tokenUses = [{ id: 'aaaaaaaaaa', host: 'h-new', now: 1 }]
    await expect(change({ ...changes, tokenUses })).rejects.toMatchObject({ code: 'enrol.token' })
    const approvals = [{ id: 'fc-none', by: 'me', at: 1 }]
    await expect(change({ ...changes, approvals })).rejects.toMatchObject({ code: 'resource.conflict' })
    fixture.dies = true
    await expect(change(changes)).rejects.toThrow('killed')
    fixture.dies = false
    expect([await read(), persistedPartOf(context.state), seen]).toEqual([before, before, []])
  })

  it('commit starts no transaction when there are no changes', async () => {
    await change({})
    await change({ hosts: [], events: [] })
    expect(fixture.commits).toEqual([])
  })
})
