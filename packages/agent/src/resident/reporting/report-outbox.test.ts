import { OrderIdSchema, type OrderReport } from '@drover/protocol'
import { describe, expect, it } from 'vitest'
import { createReportOutbox } from './report-outbox.ts'

const id = { order: OrderIdSchema.parse('ord-aaaaaaaaaaaaaaaa'), attempt: 1 }
const done: OrderReport = { ...id, state: 'done', result: {}, recovered: false, elapsedMs: 5 }
const progress: OrderReport = { ...id, state: 'progress', phase: 'applying', detail: 'x', elapsedMs: 1 }
const flushPromises = (): Promise<void> => new Promise((resolve) => setImmediate(resolve))

const makeOutbox = () => {
  const acknowledged: OrderReport[] = []
  const sent: { report: OrderReport; ack: boolean; answer: PromiseWithResolvers<void> }[] = []
  const stored = { count: 0 }
  const outbox = createReportOutbox({
    orders: {
      acknowledge: (ended) => void acknowledged.push(ended as OrderReport),
      pending: () => (acknowledged.includes(done) ? [] : [done]),
    },
    send: (report, ack) => {
      const answer = Promise.withResolvers<void>()
      sent.push({ report, ack, answer })
      return answer.promise
    },
    onStored: () => void (stored.count += 1),
  })
  return { acknowledged, sent, stored, outbox }
}

describe('createReportOutbox', () => {
  it("the outbox waits for acknowledgement of a step's final result, but not of its progress reports", async () => {
    const { acknowledged, sent, stored, outbox } = makeOutbox()
    outbox.deliver(progress)
    outbox.deliver(done)
    expect(sent.map(({ report, ack }) => [report.state, ack])).toEqual([
      ['progress', false],
      ['done', true],
    ])
    await flushPromises()
    expect(stored.count).toBe(0)
    for (const { answer } of sent) answer.resolve()
    await flushPromises()
    expect(acknowledged).toEqual([done])
    expect(stored.count).toBe(1)
  })

  it('the outbox resends a step result after a reconnect, but never twice on one connection', async () => {
    const { acknowledged, sent, outbox } = makeOutbox()
    outbox.deliver(done)
    outbox.resend()
    expect(sent.length).toBe(1)
    sent[0]?.answer.reject(new Error('session ended'))
    await flushPromises()
    expect(acknowledged).toEqual([])
    outbox.resend()
    expect(sent.length).toBe(2)
    sent[1]?.answer.resolve()
    await flushPromises()
    outbox.resend()
    expect(sent.length).toBe(2)
  })
})
