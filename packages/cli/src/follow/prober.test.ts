import { createFakeIo, responsesInSequence } from '@drover/test/kit/cli/fake-io.ts'
import { FINISHED_RUN, SAMPLE_PLAN, SAMPLE_RUN } from '@drover/test/kit/cli/fixtures.ts'
import type { RunResponse } from '@drover/protocol'
import { expect, test } from 'vitest'
import { createPortProber, followRun } from './follow-run.ts'

const HOST = 'h-aaaaaaaaaaaaaaaa' as RunResponse['dials'][number]['host']
const runWithProbes: RunResponse = {
  ...SAMPLE_RUN,
  dials: [{ id: 'q-1', host: HOST, ip: '10.0.0.11', ports: [22, 6443] }],
}
const REPORT_ROUTE = `POST /api/v1/runs/${SAMPLE_RUN.id}/dialled`

test('the CLI performs each port probe that the coordinator requests once, and reports the result', async () => {
  const io = createFakeIo({
    answers: { [REPORT_ROUTE]: runWithProbes },
    dial: async ({ port }) =>
      port === 22 ? { outcome: 'open', connectUs: 9 } : { outcome: 'timeout', connectUs: null },
  })
  const runProbes = createPortProber(io)
  await runProbes(runWithProbes)
  await runProbes(runWithProbes)
  expect(io.sent).toEqual([REPORT_ROUTE])
  expect(io.bodies).toEqual([
    {
      id: 'q-1',
      results: [
        { host: HOST, ip: '10.0.0.11', port: 22, outcome: 'open', connectUs: 9 },
        { host: HOST, ip: '10.0.0.11', port: 6443, outcome: 'timeout', connectUs: null },
      ],
    },
  ])
  await runProbes({ ...runWithProbes, dials: runWithProbes.dials.map((one) => ({ ...one, id: 'q-2' })) })
  expect(io.sent).toHaveLength(2)
})

test('followRun keeps showing progress when reporting port probe results fails', async () => {
  const read = `GET /api/v1/runs/${SAMPLE_RUN.id}`
  const io = createFakeIo({
    answers: { [REPORT_ROUTE]: new Error('away'), [read]: responsesInSequence(runWithProbes, FINISHED_RUN) },
  })
  expect(await followRun(io, { id: SAMPLE_RUN.id, plan: SAMPLE_PLAN })).toMatchObject({ state: 'done' })
  expect(io.sent).toEqual([read, REPORT_ROUTE, read])
  expect(io.said.err).toContain("couldn't report")
})

test("a run's end names the next command, unless the command that follows it has more to do", async () => {
  const outputOf = async (hasMoreToDo: boolean) => {
    const io = createFakeIo({ answers: { [`GET /api/v1/runs/${SAMPLE_RUN.id}`]: FINISHED_RUN } })
    await followRun({ ...io, hasMoreToDo }, { id: SAMPLE_RUN.id, plan: SAMPLE_PLAN })
    return io.said.out
  }
  expect(await outputOf(false)).toMatch(/Done: .*\nNext: drover .*\n$/)
  expect(await outputOf(true)).toMatch(/Done: .*\n$/)
})

test.each(['done', 'asking'])("a run that ends as %s prints its steps' notes", async (state) => {
  const notes = [{ code: 'restore.held.job', args: { work: 'shop/pay', command: 'kubectl' } }]
  const orders = FINISHED_RUN.orders.slice(0, 1).map((order) => ({ ...order, notes }))
  const io = createFakeIo({
    answers: { [`GET /api/v1/runs/${SAMPLE_RUN.id}`]: { ...FINISHED_RUN, state, orders } },
  })
  await followRun(io, { id: SAMPLE_RUN.id, plan: SAMPLE_PLAN }).catch(() => undefined)
  expect(io.said.out).toMatch(/^Job shop\/pay .*: kubectl$/m)
})
