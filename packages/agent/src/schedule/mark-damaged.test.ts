import { statSync, writeFileSync } from 'node:fs'
import { executeStepOnFakeHost } from '@drover/test/contracts/step/execute-order.ts'
import { createPreparedHostFactory } from '@drover/test/contracts/step/prepared-hosts.ts'
import { fakeHostAt, orderForCase } from '@drover/test/contracts/step/step-case.ts'
import { expect, it, onTestFinished } from 'vitest'
import { readSnapshots } from '../host/read/snapshots.ts'
import { createScheduler } from './scheduler.ts'

const fresh = createPreparedHostFactory()

it('after a step fails on a corrupt snapshot, the snapshot is hidden until it is downloaded again', async () => {
  const root = await fresh('snapshot.delete')
  const host = fakeHostAt(root)
  const names = async (): Promise<string[]> => (await readSnapshots(host)).map(({ name }) => name).toSorted()
  const file = `${root}/var/lib/drover/snapshots/older/state.db`
  writeFileSync(file, Buffer.alloc(statSync(file).size))
  const scheduler = createScheduler({
    host,
    now: Date.now,
    onWarning: () => undefined,
    queryDue: async () => ({ fire: [], pass: {}, nextAt: null }),
    fire: async () => undefined,
    tried: () => null,
  })
  onTestFinished(scheduler.stop)
  const order = orderForCase('snapshot.fetch')
  const failure = { code: 'snapshot.damaged', message: '', evidence: '', undone: 'undone' } as const
  scheduler.onOrderEnded({ order: order.id, attempt: 1, state: 'failed', elapsedMs: 1, ...failure })
  await expect.poll(names).toEqual(['first'])
  expect(await executeStepOnFakeHost({ root, order })).toMatchObject({ type: 'DONE' })
  expect(await names()).toEqual(['first', 'older'])
})
