import { type Action, createMessage, type OrderId, type OrderReport } from '@drover/protocol'
import { reportFacts } from '@drover/test/kit/coordinator/scripted-host.ts'
import { useSite } from '@drover/test/kit/coordinator/use-site.ts'
import { expect, it } from 'vitest'
import { makeAction } from '../../core/planner/actions/action.ts'
import { readEvents } from '../../store/events.ts'
import { readOrder } from '../../store/orders.ts'
import { readFence } from '../../store/settings.ts'
import { readOrderOutcome } from './await-order.ts'
import { handleOrderReport } from './handle-order-report.ts'
import { submitOrder } from './submit-order.ts'

const fixture = useSite()
const DONE = { state: 'done', result: {}, recovered: false } as const

/** Sends a routine order. Returns what its host can do with it, and what it has left. */
const send = async () => {
  await fixture.approve(await fixture.forecast())
  await fixture.until('done')
  const { context, clock } = fixture.coordinator
  const { db, state } = context
  const host = fixture.site.hosts[0].id
  const before = (await readEvents(db, 0, 1000)).length
  const action = makeAction(['workload.start', host], {}, createMessage('why.volume.backup')) as Action
  const cluster = state.clusters.get('home') ?? null
  const id = await context.withLock(() => submitOrder(context, action, { cluster, by: 'test' }))
  return {
    report: (outcome: object) =>
      handleOrderReport(context, host, {
        order: id as OrderId,
        attempt: 1,
        elapsedMs: 1,
        ...outcome,
      } as OrderReport),
    read: async () => ({
      row: (await readOrder(db, id))?.state.kind,
      events: (await readEvents(db, 0, 1000)).slice(before).map(({ said }) => said.code),
      fence: await readFence(db, `host/${host}`),
    }),
    outcomeAfter: async (ms: number) => {
      clock.advance(ms)
      await reportFacts(fixture.coordinator, fixture.site.hosts[0], fixture.site.nodes)
      return (await readOrderOutcome(context, id))?.kind
    },
  }
}

it('a routine order is stored until it succeeds, and then leaves only its sequence number', async () => {
  const { report, read, outcomeAfter } = await send()
  const open = await read()
  expect(open).toMatchObject({ row: 'sent', events: [] })
  await report(DONE)
  expect(await read()).toEqual({ ...open, row: undefined })
  expect([await outcomeAfter(30_000), await outcomeAfter(40_000)]).toEqual(['done', 'abandoned'])
  await report(DONE)
  expect(await read()).toEqual({ ...open, row: undefined })
})

it('a routine order that fails keeps its row, and gets an event', async () => {
  const { report, read } = await send()
  await report({ state: 'failed', code: 'step.tool', message: 'no', evidence: '', undone: 'undone' })
  expect(await read()).toMatchObject({ row: 'failed', events: ['order.failed'] })
})
