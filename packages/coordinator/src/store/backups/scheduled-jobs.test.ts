import { hostIdOf } from '@drover/test/kit/builders/host-id.ts'
import { startTestCoordinator } from '@drover/test/kit/coordinator/coordinator.ts'
import { expect, it } from 'vitest'
import { insertScheduledJob, MAX_CACHED_JOBS, readScheduledJobs } from './scheduled-jobs.ts'
import { type OrderRow, readOrder, writeOrder } from '../orders.ts'

const ONE = hostIdOf('one')
const TWO = hostIdOf('two')
const row = (host = ONE, index = 0, what = 'sched'): OrderRow => {
  const time = new Date(Date.UTC(2026, 10, 1) + index * 60_000)
    .toISOString()
    .slice(0, 16)
    .replaceAll(/[-:]/g, '')
    .toLowerCase()
  return {
    id: `${host}/${what}-snapshot-${time}z/1`,
    run: null,
    request: null,
    cluster: 'home',
    host,
    kind: what === 'sched' ? 'snapshot.take' : 'snapshot.delete',
    actionKey: `${what}@${host}#${String(index)}`,
    class: 'prepare',
    change: null,
    attempt: 1,
    state: { kind: 'done', at: index, result: {}, recovered: false, elapsedMs: 1 },
    bytes: new Uint8Array(),
    signature: new Uint8Array(),
    createdAt: index,
    endedAt: index,
  }
}

it("only each host's newest 200 scheduled job results are kept, and ordinary steps aren't deleted", async () => {
  const coordinator = await startTestCoordinator()
  try {
    const { db } = coordinator.context
    await writeOrder(db, { ...row(ONE), id: 'ord-aaaaaaaaaaaaaaaa' })
    await insertScheduledJob(db, row(TWO))
    for (let index = 0; index < 210; index += 1)
      await insertScheduledJob(db, row(ONE, index, index % 2 === 0 ? 'sched' : 'prune'))
    const count = await db
      .selectFrom('orders')
      .select((by) => by.fn.countAll().as('count'))
      .where('host_id', '=', ONE)
      .executeTakeFirstOrThrow()
    expect(Number(count.count)).toBe(201)
    expect(await readOrder(db, row(ONE, 9, 'prune').id)).toBeNull()
    expect(await readOrder(db, row(ONE, 10).id)).not.toBeNull()
    expect(await readOrder(db, 'ord-aaaaaaaaaaaaaaaa')).not.toBeNull()
    const others = Array.from({ length: 150 }, (_, at) => hostIdOf(`other-${String(at)}`))
    const jobs = await readScheduledJobs(db, [ONE, ...others, TWO])
    expect(jobs.get(TWO)).toHaveLength(1)
    const known = jobs.get(ONE) ?? []
    expect([known.length, known[0]?.createdAt, known.at(-1)?.createdAt]).toEqual([MAX_CACHED_JOBS, 208, 130])
  } finally {
    await coordinator.remove()
  }
})
