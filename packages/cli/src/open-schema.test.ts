import { FindingSchema, nextStep, ProblemSchema, render, RunSchema, type Said } from '@drover/protocol'
import { groupAlike, renderAlike } from '@drover/protocol/say'
import { expect, it } from 'vitest'
import { openSchema } from './open-schema.ts'

const NEW = { code: 'finding.comet', args: { host: 'one' }, text: 'a comet is near one', nextStep: 'duck' }
const RUN = {
  id: `run-${'a'.repeat(16)}`,
  cluster: 'home',
  forecast: `fc-${'a'.repeat(16)}`,
  state: 'hibernating',
  said: NEW,
  approvedBy: 'anna',
  startedAt: 1,
  endedAt: null,
  planned: 1,
  orders: [],
  waits: [],
  dials: [{ id: 'd', host: `h-${'a'.repeat(16)}`, ip: '10.0.0.1', ports: [22], protocol: 'tcp' }],
  priority: 1,
}

it("accepts a response with unknown fields, states and codes, and prints the coordinator's text", () => {
  const run = openSchema(RunSchema).parse(RUN)
  expect(run).toEqual(RUN)
  expect(run.said && [render(run.said), nextStep(run.said)]).toEqual(['a comet is near one', 'duck'])
  const problem = { code: 'request.odd', message: 'm', remedy: 'r', requestId: 'i', faults: [], more: 1 }
  expect(openSchema(ProblemSchema).parse(problem)).toEqual(problem)
})

it("drops the coordinator's text from a message with a known code", () => {
  const said = { code: 'host.online', args: { host: 'one' } }
  const finding = { level: 'note', said: { ...said, text: 'one is here' }, on: [] }
  expect(openSchema(FindingSchema).parse(finding).said).toEqual(said)
})

it("doesn't merge messages with an unknown code, so no text is lost", () => {
  const both = [NEW, { ...NEW, args: { host: 'two' }, text: 'a comet is near two' }] as unknown as Said[]
  expect(groupAlike(both, (said) => ({ said, on: [] })).map(renderAlike)).toEqual([
    'a comet is near one',
    'a comet is near two',
  ])
})

it.each([{ state: 7 }, { state: '\u001B[2J' }, { orders: null }, { id: 'other' }])(
  'rejects a response with %j',
  (change) => expect(openSchema(RunSchema).safeParse({ ...RUN, ...change }).success).toBe(false),
)
