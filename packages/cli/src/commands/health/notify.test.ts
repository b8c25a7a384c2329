import { createFakeIo } from '@drover/test/kit/cli/fake-io.ts'
import { expect, it } from 'vitest'
import { runCli } from '../../program.ts'

const RECEIVER = {
  name: 'hook',
  form: 'webhook',
  at: 'example.com',
  cluster: null,
  quiet: null,
  timeZone: 'UTC',
  sentAt: null,
  failure: null,
}
const answers = {
  'POST /api/v1/receivers': { receiver: RECEIVER, secret: 'whsec_x' },
  'GET /api/v1/receivers': [RECEIVER],
  'POST /api/v1/receivers/hook/test': { ...RECEIVER, failure: 'it answered 404' },
}

it.each([
  ['add hook --to -', 0, /sends alerts to hook.*\nwhsec_x/s],
  ['add hook --to ftp://x', 2, /--to must be an http/],
  ['add hook --to - --format email', 2, /an e-mail address/],
  ['add hook --to - --format email', 2, /an e-mail address/],
  ['add hook --to - --quiet nights', 2, /--quiet must be a span of hours/],
  ['test', 1, /hook \(example.com\): it answered 404/],
])(
  '`drover notify %s` prints its result or the error, with the matching exit code',
  async (line, code, words) => {
    const io = createFakeIo({ answers, input: 'https://example.com/x\n' })
    expect([await runCli(['notify', ...line.split(' ')], io), io.said.out + io.said.err]).toEqual([
      code,
      expect.stringMatching(words),
    ])
  },
)
