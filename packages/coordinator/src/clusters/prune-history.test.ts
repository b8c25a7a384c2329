import { queryPlans } from '@drover/test/kit/coordinator/query-plans.ts'
import { useTestDatabase } from '@drover/test/kit/coordinator/use-store.ts'
import { isOnPostgres } from '@drover/test/kit/postgres/test-databases.ts'
import type { ClusterSpec, HostId, ResolvedConfig } from '@drover/protocol'
import { describe, expect, it } from 'vitest'
import { deleteExpiredRows } from './prune-history.ts'
import { writeCluster } from '../store/clusters.ts'
import type { Db } from '../store/db.ts'
import { insertScheduledJob } from '../store/backups/scheduled-jobs.ts'
import { insertPlan, readPendingPlans } from '../store/plans.ts'
import { type OrderRow, readOrdersOfRuns, readRecentOrders, writeOrder } from '../store/orders.ts'
import { RETENTION_RULES } from '../store/retention.ts'
import { readRuns, writeRun } from '../store/runs.ts'

const fixture = useTestDatabase()
const DAY_MS = 86_400_000
const NOW = 1_000 * DAY_MS
const HOST = 'h-aaaaaaaaaaaaaaaa' as HostId

type RowOptions = { readonly cluster: string; readonly days: number; readonly isOpen?: boolean }

const addPlan = (db: Db, id: string, { cluster, days }: RowOptions): Promise<void> => {
  const at = NOW - days * DAY_MS
  const row = { id, cluster, hash: 'f', bytes: Buffer.from('{}'), created_at: at, created_by: 'me' }
  return insertPlan(db, { ...row, approved_at: null, approved_by: null, base: null })
}

const orderOf = (id: string, { cluster, days, isOpen = false }: RowOptions): OrderRow => ({
  id,
  run: null,
  request: null,
  cluster,
  host: HOST,
  kind: 'k3s.start',
  actionKey: id,
  class: 'prepare',
  change: null,
  attempt: 1,
  state: { kind: 'queued' },
  bytes: new Uint8Array([1]),
  signature: new Uint8Array([1]),
  createdAt: NOW - days * DAY_MS,
  endedAt: isOpen ? null : NOW - days * DAY_MS,
})

/** Inserts a run with its approved plan and one order, all with the same timestamp. */
const addRun = async (db: Db, name: string, options: RowOptions): Promise<void> => {
  const at = NOW - options.days * DAY_MS
  await addPlan(db, `fc-${name}`, options)
  await db.updateTable('forecast').set({ approved_at: at }).where('id', '=', `fc-${name}`).execute()
  await writeRun(db, {
    id: `run-${name}`,
    cluster: options.cluster,
    planId: `fc-${name}`,
    state: options.isOpen === true ? { kind: 'running' } : { kind: 'done' },
    attempts: {},
    approvedBy: 'me',
    startedAt: at,
    endedAt: options.isOpen === true ? null : at,
  })
  await writeOrder(db, { ...orderOf(`ord-${name}`, options), run: `run-${name}` })
}

const addCluster = (db: Db, name: string): Promise<void> =>
  writeCluster(db, {
    name,
    uid: `${name}.1`,
    revision: 1,
    generation: 1,
    spec: {} as ClusterSpec,
    resolved: {} as ResolvedConfig,
    createdAt: 0,
  })

const ids = async (db: Db, table: 'run' | 'forecast' | 'orders' | 'request'): Promise<string[]> =>
  (await db.selectFrom(table).select('id').orderBy('id').execute()).map(({ id }) => id)

const prune = (db: Db): Promise<number> => deleteExpiredRows({ db, now: () => NOW }, { pause: 0 })

describe('history pruning', () => {
  it('deletes expired rows, except open ones and the last run of each existing cluster', async () => {
    const { db } = fixture.opened
    await addCluster(db, 'home')
    await addCluster(db, 'shop')
    await addRun(db, 'old', { cluster: 'home', days: 400 })
    await addRun(db, 'year', { cluster: 'home', days: 300 })
    await addRun(db, 'last', { cluster: 'home', days: 200 })
    await addRun(db, 'before', { cluster: 'shop', days: 600 })
    await addRun(db, 'open', { cluster: 'shop', days: 500, isOpen: true })
    await addRun(db, 'gone', { cluster: 'deleted', days: 400 })
    expect(await prune(db)).toBe(4)
    expect(await ids(db, 'run')).toEqual(['run-last', 'run-open', 'run-year'])
    expect(await ids(db, 'forecast')).toEqual(['fc-last', 'fc-open', 'fc-year'])
    expect(await ids(db, 'orders')).toEqual(['ord-last', 'ord-open'])
  })

  it("pruning keeps each cluster's newest plan, unfinished steps and scheduled job results", async () => {
    const { db } = fixture.opened
    await addCluster(db, 'home')
    await addPlan(db, 'fc-a', { cluster: 'home', days: 50 })
    await addPlan(db, 'fc-b', { cluster: 'home', days: 40 })
    await addPlan(db, 'fc-c', { cluster: 'never-made', days: 40 })
    await writeOrder(db, orderOf('ord-copy', { cluster: 'home', days: 15 }))
    await writeOrder(db, orderOf('ord-new', { cluster: 'home', days: 13 }))
    await writeOrder(db, orderOf('ord-open', { cluster: 'home', days: 99, isOpen: true }))
    const firing = orderOf(`${HOST}/sched-a/1`, { cluster: 'home', days: 99 })
    await insertScheduledJob(db, { ...firing, signature: new Uint8Array() })
    await prune(db)
    expect(await ids(db, 'forecast')).toEqual(['fc-b'])
    expect(await ids(db, 'orders')).toEqual([`${HOST}/sched-a/1`, 'ord-new', 'ord-open'])
  })

  it('keeps manual snapshot requests for as long as the cluster exists', async () => {
    const { db } = fixture.opened
    await addCluster(db, 'home')
    const asked = {
      params: '{}',
      json_version: 1,
      asked_by: 'me',
      asked_at: NOW - 400 * DAY_MS,
      state: 'done' as const,
    }
    const rows = [
      { id: 'req-key', kind: 'kubeconfig', cluster: 'home', ...asked },
      { id: 'req-kept', kind: 'snapshot', cluster: 'home', ...asked },
      { id: 'req-gone', kind: 'snapshot', cluster: 'deleted', ...asked },
      { id: 'req-open', kind: 'kubeconfig', cluster: 'home', ...asked, state: 'open' },
    ] as const
    await db.insertInto('request').values(rows).execute()
    await prune(db)
    expect(await ids(db, 'request')).toEqual(['req-kept', 'req-open'])
  })

  it('deletes all expired events, although their sequence numbers have gaps', async () => {
    const { db } = fixture.opened
    const rows = [1, 100, 200].map((seq) => ({ seq, at: 1, said: '{}', json_version: 1 }))
    await db.insertInto('event').values(rows).execute()
    expect(await prune(db)).toBe(3)
  })

  it('deletes no more rows per batch than the given limit', async () => {
    const { db } = fixture.opened
    for (let at = 0; at < 45; at += 1)
      await writeOrder(db, orderOf(`ord-${String(at)}`, { cluster: 'home', days: 20 }))
    const standaloneOrders = RETENTION_RULES.find(({ days }) => days === 14)
    expect(await standaloneOrders?.forget(db, NOW, 10)).toBe(10)
    expect(await ids(db, 'orders')).toHaveLength(35)
    expect(await prune(db)).toBe(35)
  })
})

/** Table scans that are allowed: the cluster table, and ordered scans that stop after the first rows. */
const MAY_SCAN = /^SCAN (?:cluster\b|event$|audit$|run USING INDEX runs_by_start$)/
const scans = (plans: readonly string[]): readonly string[] =>
  plans.filter((line) => line.startsWith('SCAN') && !MAY_SCAN.test(line))

describe.skipIf(isOnPostgres())('history queries use indexes', () => {
  it.each(RETENTION_RULES.map((rule) => [rule.what, rule] as const))(
    'prunes %s without a full table scan',
    async (_what, rule) => {
      const { db } = fixture.opened
      await addRun(db, 'old', { cluster: 'deleted', days: 400 })
      const plans = await queryPlans(db, (asked) => rule.forget(asked, NOW, 10))
      expect(plans).not.toEqual([])
      expect(scans(plans)).toEqual([])
    },
  )

  it.each([
    ['what waits for approval', (db: Db) => readPendingPlans(db)],
    ['the newest runs', (db: Db) => readRuns(db)],
    ['the orders of runs', (db: Db) => readOrdersOfRuns(db, ['run-a', 'run-b'])],
    ['the orders of a start', (db: Db) => readRecentOrders(db, 5)],
  ])('lists %s without a full table scan', async (_what, list) => {
    const plans = await queryPlans(fixture.opened.db, list)
    expect(plans).not.toEqual([])
    expect(scans(plans)).toEqual([])
  })
})
