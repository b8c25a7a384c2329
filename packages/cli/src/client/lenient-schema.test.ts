import {
  FindingResponseSchema,
  remedyFor,
  ProblemSchema,
  formatMessage,
  RunResponseSchema,
  type Message,
} from '@drover/protocol'
import { groupSimilar, formatMessageGroup } from '@drover/protocol/summary'
import { expect, it } from 'vitest'
import { toLenientSchema } from './lenient-schema.ts'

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

it("a lenient schema accepts unknown fields, states and codes, and keeps the coordinator's text", () => {
  const run = toLenientSchema(RunResponseSchema).parse(RUN)
  expect(run).toEqual(RUN)
  expect(run.said && [formatMessage(run.said), remedyFor(run.said)]).toEqual(['a comet is near one', 'duck'])
  const problem = { code: 'request.odd', message: 'm', remedy: 'r', requestId: 'i', faults: [], more: 1 }
  expect(toLenientSchema(ProblemSchema).parse(problem)).toEqual(problem)
})

it("a lenient schema drops the coordinator's text from a message whose code the CLI knows", () => {
  const message = { code: 'host.online', args: { host: 'one' } }
  const finding = { level: 'note', said: { ...message, text: 'one is here' }, on: [] }
  expect(toLenientSchema(FindingResponseSchema).parse(finding).said).toEqual(message)
})

it('messages with an unknown code are merged from their texts if only the host differs', () => {
  const both = [NEW, { ...NEW, args: { host: 'two' }, text: 'a comet is near two' }] as unknown as Message[]
  expect(
    groupSimilar(both, (message) => ({ said: message, on: [String(message.args['host'])] })).map(
      formatMessageGroup,
    ),
  ).toEqual(['one, two: a comet is near each'])
})

it.each([{ state: 7 }, { state: '\u001B[2J' }, { orders: null }, { id: 'other' }])(
  'a lenient schema still rejects a response with the invalid field %j',
  (change) => expect(toLenientSchema(RunResponseSchema).safeParse({ ...RUN, ...change }).success).toBe(false),
)
