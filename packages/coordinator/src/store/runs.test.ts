import { useTestDatabase } from '@drover/test/kit/coordinator/use-store.ts'
import { describe, expect, it } from 'vitest'
import type { ClusterSpec, ResolvedConfig } from '@drover/protocol'
import { type ClusterRow, writeCluster } from './clusters.ts'
import { markPlanApproved, insertPlan, readPlanRow, readPendingPlans } from './plans.ts'
import { JSON_VERSION } from './json/index.ts'
import { readLastRuns, readRun, readRuns, type RunRow, writeRun } from './runs.ts'

const fixture = useTestDatabase()

const PLAN = {
  id: 'fc-a',
  cluster: 'home',
  hash: 'f',
  bytes: Buffer.from('{}'),
  created_at: 1,
  created_by: 'me',
  approved_at: null,
  approved_by: null,
  base: 'home.1/3',
}
const CLUSTER: ClusterRow = {
  name: 'home',
  uid: 'home.1',
  revision: 1,
  generation: 3,
  spec: {} as ClusterSpec,
  resolved: {} as ResolvedConfig,
  createdAt: 0,
}
const RUN: RunRow = {
  id: 'run-a',
  cluster: 'home',
  planId: 'fc-a',
  state: { kind: 'running' },
  attempts: { k: { sent: 1, done: 0, failed: 0 } },
  kind: 'spec',
  origin: 'user',
  approvedBy: 'me',
  startedAt: 1,
  endedAt: null,
  planned: 3,
}

describe('plans and runs', () => {
  it('approves a plan only once, after which it is no longer pending', async () => {
    const { db } = fixture.opened
    await writeCluster(db, CLUSTER)
    await insertPlan(db, { ...PLAN, id: 'fc-0', created_at: 0 })
    await insertPlan(db, PLAN)
    expect([...(await readPendingPlans(db))]).toEqual([['home', 'fc-a']])
    expect([...(await readPendingPlans(db, 'away'))]).toEqual([])
    await markPlanApproved(db, { id: 'fc-a', by: 'me', at: 2 })
    await expect(markPlanApproved(db, { id: 'fc-a', by: 'you', at: 3 })).rejects.toMatchObject({
      code: 'resource.conflict',
    })
    expect(await readPlanRow(db, 'fc-a')).toEqual({
      ...PLAN,
      approved_at: 2,
      approved_by: 'me',
      cluster_uid: 'home.1',
      json_version: JSON_VERSION,
      quiet: 0,
    })
    expect([...(await readPendingPlans(db, 'home'))]).toEqual([])
  })

  it('compresses a large plan and reads it back byte for byte', async () => {
    const { db } = fixture.opened
    const bytes = Buffer.from(
      JSON.stringify(Array.from({ length: 10_000 }, (_, at) => ({ host: at, does: 'the same' }))),
    )
    await insertPlan(db, { ...PLAN, bytes })
    expect((await readPlanRow(db, 'fc-a'))?.bytes).toEqual(bytes)
    const stored = await db.selectFrom('forecast').select('bytes').executeTakeFirstOrThrow()
    expect(stored.bytes.length).toBeLessThan(bytes.length / 4)
  })

  it('reads runs back as stored, and their plans must exist', async () => {
    const { db } = fixture.opened
    await insertPlan(db, PLAN)
    await writeRun(db, RUN)
    await writeRun(db, { ...RUN, state: { kind: 'waiting' } as RunRow['state'] })
    await writeRun(db, { ...RUN, state: { kind: 'done' }, endedAt: 9 })
    await writeRun(db, { ...RUN, id: 'run-b', startedAt: 10 })
    await fixture.reopen()
    expect(await readRun(fixture.opened.db, 'run-a')).toEqual({ ...RUN, state: { kind: 'done' }, endedAt: 9 })
    expect((await readRuns(fixture.opened.db)).map((run) => run.id)).toEqual(['run-b', 'run-a'])
    await expect(
      writeRun(fixture.opened.db, { ...RUN, id: 'run-c', cluster: 'away', planId: 'fc-x' }),
    ).rejects.toThrow(/foreign key/i)
  })

  it('pages through runs with equal start times, and filters by cluster', async () => {
    const { db } = fixture.opened
    await insertPlan(db, PLAN)
    for (const [id, cluster, startedAt] of [
      ['run-a', 'home', 1],
      ['run-b', 'away', 2],
      ['run-c', 'home', 2],
      ['run-d', 'home', 3],
    ] as const)
      await writeRun(db, { ...RUN, id, cluster, startedAt, state: { kind: 'done' }, endedAt: 9 })
    const pages: string[][] = []
    for (let before: RunRow | null = null; ;) {
      const page: RunRow[] = await readRuns(db, { before, limit: 2 })
      before = page.at(-1) ?? null
      if (before === null) break
      pages.push(page.map(({ id }) => id))
    }
    expect(pages).toEqual([
      ['run-d', 'run-c'],
      ['run-b', 'run-a'],
    ])
    expect((await readRuns(db, { cluster: 'away' })).map(({ id }) => id)).toEqual(['run-b'])
  })

  it("reads each cluster's open or last run, however many runs other clusters have had since", async () => {
    const { db } = fixture.opened
    await insertPlan(db, PLAN)
    await writeRun(db, { ...RUN, id: 'run-old', state: { kind: 'done' }, endedAt: 1 })
    await writeRun(db, RUN)
    for (let at = 2; at < 600; at += 1)
      await writeRun(db, {
        ...RUN,
        id: `run-${String(at)}`,
        cluster: 'shop',
        state: { kind: 'done' },
        startedAt: at,
        endedAt: at,
      })
    expect((await readLastRuns(db)).map(({ id }) => id).toSorted()).toEqual(['run-599', 'run-a'])
  })
})
