import { expect, it } from 'vitest'
import { ALERT_FORMATTERS, type AlertPayload } from './alert-formats.ts'

const MESSAGE: AlertPayload = {
  type: 'begun',
  cause: 'c',
  at: 0,
  url: 'https://d/',
  kind: 'failed',
  mark: 'lost',
  cluster: 'home',
  sentence: 'ü <!channel>\r\nBcc: x',
  lines: ['@everyone'],
}

it('prevents text from a host from mentioning users or injecting mail headers', () => {
  expect(ALERT_FORMATTERS.slack(MESSAGE).body).toBe(
    String.raw`{"text":"ü &lt;!channel&gt; Bcc: x\n@everyone\nhttps://d/"}`,
  )
  expect(JSON.parse(ALERT_FORMATTERS.discord(MESSAGE).body)).toMatchObject({
    allowed_mentions: { parse: [] },
  })
  expect(ALERT_FORMATTERS.email(MESSAGE).headers['subject']).toBe('[Drover] ? <!channel> Bcc: x')
})

it("a chat alert has as many lines as fit Discord's limit, and never ends in part of a host's name", () => {
  const long = `${'x'.repeat(474)} drover declare-off node-12`
  const lines = ['one', 'two', long, long, long, long]
  const { content } = JSON.parse(ALERT_FORMATTERS.discord({ ...MESSAGE, sentence: long, lines }).body) as {
    content: string
  }
  expect(
    content
      .split('\n')
      .slice(1)
      .map((line) => line.slice(-13)),
  ).toEqual(['one', 'two', 'declare-off …', 'declare-off …', 'https://d/'])
})

it('ntfy alerts have high priority for an outage, and default priority for its resolution', () => {
  const over = ALERT_FORMATTERS.ntfy({ ...MESSAGE, type: 'over', sentence: 'x' })
  expect([ALERT_FORMATTERS.ntfy(MESSAGE).headers['priority'], over.headers['priority'], over.body]).toEqual([
    'high',
    'default',
    'Resolved: x\nhttps://d/',
  ])
})

it('ntfy alerts have high priority when all hosts are unreachable', () => {
  const { headers } = ALERT_FORMATTERS.ntfy({ ...MESSAGE, mark: 'silent', kind: 'all-silent' })
  expect(headers['priority']).toBe('high')
})
