import { ClusterNameSchema, OrderIdSchema } from '@drover/protocol'
import { STEP_TEST_HOST_ID, orderForCase } from '@drover/test/contracts/step/step-case.ts'
import { newOrderKeys, sealAndSign } from '@drover/test/kit/orders/sign-order.ts'
import { describe, expect, it } from 'vitest'
import type { ScheduledJobRecord } from '../core/schedule/job-order.ts'
import { readJournaledOrder } from './accept-order.ts'

const keys = newOrderKeys()
const id = { order: orderForCase('k3s.config').id, attempt: 1 }
const jobId = { order: OrderIdSchema.parse('sched-six-20261121t1800z'), attempt: 1 }
const fired: ScheduledJobRecord = {
  type: 'FIRED',
  kind: 'snapshot.take',
  params: { name: 'six-20261121t1800z', cluster: 'home', incarnation: 1, datastore: 'sqlite' },
  cluster: ClusterNameSchema.parse('home'),
  incarnation: 1,
  host: STEP_TEST_HOST_ID,
  at: 1,
}

describe('readJournaledOrder', () => {
  it('readJournaledOrder rejects a stored order with a wrong signature or an unknown step kind', async () => {
    const signed = await sealAndSign(keys, orderForCase('k3s.config'), {})
    const received = { type: 'RECEIVED', ...signed, at: 1 } as const
    expect(readJournaledOrder(id, received, keys.verify).kind).toBe('k3s.config')
    expect(() => readJournaledOrder(id, received, newOrderKeys().verify)).toThrow(
      expect.objectContaining({ code: 'order.signature' }),
    )
    const unknown = await sealAndSign(
      keys,
      { ...orderForCase('k3s.config'), kind: 'k3s.unheard' } as never,
      {},
    )
    expect(() => readJournaledOrder(id, { type: 'RECEIVED', ...unknown, at: 1 }, keys.verify)).toThrow(
      expect.objectContaining({ code: 'order.kind' }) as Error,
    )
  })

  it('reads a scheduled job, and rejects one with an unexpected kind, params or id', () => {
    expect(readJournaledOrder(jobId, fired, keys.verify)).toMatchObject({
      id: jobId.order,
      kind: 'snapshot.take',
      cluster: 'home',
      requestedBy: 'schedule six',
      sealed: {},
      answerTo: null,
    })
    const kind = expect.objectContaining({ code: 'order.kind' }) as Error
    expect(() => readJournaledOrder(jobId, { ...fired, kind: 'k3s.uninstall' }, keys.verify)).toThrow(kind)
    expect(() => readJournaledOrder(jobId, { ...fired, kind: 'snapshot.delete' }, keys.verify)).toThrow(kind)
    expect(() => readJournaledOrder(jobId, { ...fired, params: { name: '../..' } }, keys.verify)).toThrow(
      kind,
    )
    expect(() => readJournaledOrder(id, fired, keys.verify)).toThrow(kind)
  })

  it('throws step.journal when the journal does not start with an order', () => {
    expect(() => readJournaledOrder(id, undefined, keys.verify)).toThrow(
      expect.objectContaining({ code: 'step.journal' }),
    )
    expect(() => readJournaledOrder(id, { type: 'ACKED' }, keys.verify)).toThrow(
      expect.objectContaining({ code: 'step.journal' }),
    )
  })
})
