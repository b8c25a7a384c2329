import { formatMessage, type Message, createMessage } from '@drover/protocol'
import { expect, it } from 'vitest'
import { createConverterCompiler } from './converter.ts'
import { LEVEL_1 } from './level-1.ts'
import { LEVEL_2 } from './level-2.ts'
import type { ResponseShape } from './shape.ts'
import { withMessageTexts } from './message-texts.ts'

const STATE: ResponseShape = { kind: 'enum', values: ['done', 'failed'] }
const NAME: ResponseShape = { kind: 'text', pattern: '^[a-z]+$' }
const object = (more: object = {}): ResponseShape => ({ kind: 'object', fields: { a: NAME }, ...more })

it.each<[what: string, shape: ResponseShape, value: unknown, converted: unknown]>([
  ['drops an unknown field', object(), { a: 'x', b: 1 }, { a: 'x' }],
  ['maps a new state', STATE, 'abandoned', 'failed'],
  [
    'maps a new error code by its status',
    { kind: 'enum', values: ['resource.conflict'] },
    'vip.taken',
    'resource.conflict',
  ],
  ['leaves out an optional field without an older form', object({ optional: ['a'] }), { a: 'X' }, {}],
  ['gives such a field its default', object({ defaults: { a: 'auto' } }), { a: 'X' }, { a: 'auto' }],
  [
    'keeps an item whose required field has no older form',
    { kind: 'list', of: object() },
    [{ a: 'X' }],
    [{ a: 'X' }],
  ],
  ['sends null where that is allowed', { kind: 'union', of: [NAME, 'null'] }, 'X', null],
  [
    'takes the member of a union that has the fields',
    { kind: 'union', of: [object(), { kind: 'object', fields: { b: 'number' } }] },
    { b: 1, c: 2 },
    { b: 1 },
  ],
  [
    'leaves out new kinds of list items',
    { kind: 'list', of: 'number', max: 2 },
    [1, 'ingress', 2, 3],
    [1, 2],
  ],
  [
    'leaves out new keys of a record',
    { kind: 'record', keys: STATE, of: 'number' },
    { failed: 1, abandoned: 2 },
    { failed: 1 },
  ],
  ['cuts a text that has become longer', { kind: 'text', max: 3 }, 'abcdef', 'abc'],
])('conversion to an older API level %s', (...[, shape, value, converted]) =>
  expect(createConverterCompiler(LEVEL_2)(shape)(value)).toEqual(converted),
)

const FINDING = createMessage('finding.agent-too-old', { host: 'one', what: 'it' })
const TEXT = 'the Drover agent on one is too old for it'

it.each([LEVEL_1, LEVEL_2])(
  'a message with a code unknown to API level $level is sent under an old code, with its text and fix',
  (level) => {
    const convert = createConverterCompiler(level)('message')
    const older = convert(FINDING) as Message
    expect(level.codes).toContain(older.code)
    expect(older.args['code']).toBe(FINDING.code)
    expect(formatMessage(older)).toContain(`${TEXT}; next: to update it, run drover join-command`)
    expect(convert(createMessage('host.online', { host: 'one' }))).toEqual(
      createMessage('host.online', { host: 'one' }),
    )
  },
)

it('an informational message converted for an older client gets no "next:" advice appended', () => {
  const note = createMessage('finding.restore-stale-nodes')
  expect(formatMessage(createConverterCompiler(LEVEL_2)('message')(note) as Message)).toBe(
    formatMessage(note),
  )
})

it('withMessageTexts adds the text to each message and returns objects without messages unchanged', () => {
  const answer = { inventory: { cpus: [1] }, findings: [{ said: FINDING }], spec: { values: FINDING } }
  const open = withMessageTexts(answer) as typeof answer
  expect(open.findings[0]?.said).toEqual({
    ...FINDING,
    text: TEXT,
    nextStep: expect.stringContaining('join-command') as string,
  })
  expect(open.inventory).toBe(answer.inventory)
  expect(open.spec).toBe(answer.spec)
  expect(FINDING).not.toHaveProperty('text')
})
