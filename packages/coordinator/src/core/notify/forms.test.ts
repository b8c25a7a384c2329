import { expect, it } from 'vitest'
import { FORMS, type Message } from './forms.ts'

const MESSAGE: Message = {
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
  expect(FORMS.slack(MESSAGE).body).toBe(
    String.raw`{"text":"ü &lt;!channel&gt; Bcc: x\n@everyone\nhttps://d/"}`,
  )
  expect(JSON.parse(FORMS.discord(MESSAGE).body)).toMatchObject({ allowed_mentions: { parse: [] } })
  expect(FORMS.email(MESSAGE).headers['subject']).toBe('[Drover] ? <!channel> Bcc: x')
})

it('uses high ntfy priority for a loss, and default priority when it is resolved', () => {
  const over = FORMS.ntfy({ ...MESSAGE, type: 'over', sentence: 'x' })
  expect([FORMS.ntfy(MESSAGE).headers['priority'], over.headers['priority'], over.body]).toEqual([
    'high',
    'default',
    'Over: x\nhttps://d/',
  ])
})
