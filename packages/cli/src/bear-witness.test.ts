import { createFakeIo, inTurn } from '@drover/test/kit/cli/fake-io.ts'
import { DONE, FORECAST, RUN } from '@drover/test/kit/cli/fixtures.ts'
import type { RunShown } from '@drover/protocol'
import { expect, test } from 'vitest'
import { createWitness } from './bear-witness.ts'
import { follow } from './follow.ts'

const HOST = 'h-aaaaaaaaaaaaaaaa' as RunShown['dials'][number]['host']
const asked: RunShown = { ...RUN, dials: [{ id: 'q-1', host: HOST, ip: '10.0.0.11', ports: [22, 6443] }] }
const TOLD = `POST /api/v1/runs/${RUN.id}/dialled`

test('runs each probe that a run requests once and reports the result', async () => {
  const io = createFakeIo({
    answers: { [TOLD]: asked },
    dial: async ({ port }) =>
      port === 22 ? { outcome: 'open', connectUs: 9 } : { outcome: 'timeout', connectUs: null },
  })
  const bearWitness = createWitness(io)
  await bearWitness(asked)
  await bearWitness(asked)
  expect(io.sent).toEqual([TOLD])
  expect(io.bodies).toEqual([
    {
      id: 'q-1',
      results: [
        { host: HOST, ip: '10.0.0.11', port: 22, outcome: 'open', connectUs: 9 },
        { host: HOST, ip: '10.0.0.11', port: 6443, outcome: 'timeout', connectUs: null },
      ],
    },
  ])
  await bearWitness({ ...asked, dials: asked.dials.map((one) => ({ ...one, id: 'q-2' })) })
  expect(io.sent).toHaveLength(2)
})

test('runs probes while following a run, and keeps following when reporting them fails', async () => {
  const read = `GET /api/v1/runs/${RUN.id}`
  const io = createFakeIo({ answers: { [TOLD]: new Error('away'), [read]: inTurn(asked, DONE) } })
  expect(await follow(io, RUN.id, FORECAST)).toMatchObject({ state: 'done' })
  expect(io.sent).toEqual([read, TOLD, read])
  expect(io.said.err).toContain("couldn't report")
})
