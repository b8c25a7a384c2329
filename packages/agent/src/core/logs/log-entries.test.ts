import { describe, expect, it } from 'vitest'
import { parseJournalEntry } from './log-entries.ts'

const entry = (fields: object): string =>
  JSON.stringify({ __REALTIME_TIMESTAMP: '1795253901535538', _SYSTEMD_UNIT: 'k3s.service', ...fields })

describe('parseJournalEntry', () => {
  it('parses the timestamp, writer and text of a journal entry', () => {
    expect(parseJournalEntry(entry({ MESSAGE: 'one', SYSLOG_IDENTIFIER: 'k3s' }))).toEqual({
      at: 1795253901535,
      writer: 'server',
      text: 'one',
    })
  })

  it.each([
    ['agent', { _SYSTEMD_UNIT: 'k3s-agent.service', SYSLOG_IDENTIFIER: 'k3s' }],
    ['systemd', { _SYSTEMD_UNIT: 'init.scope', SYSLOG_IDENTIFIER: 'systemd' }],
    ['journal', { _SYSTEMD_UNIT: 'systemd-journald.service', SYSLOG_IDENTIFIER: 'systemd-journald' }],
  ])(
    'parseJournalEntry recognises "%s" as an entry\'s writer from its unit and syslog identifier',
    (writer, fields) => {
      expect(parseJournalEntry(entry({ MESSAGE: 'one', ...fields }))?.writer).toBe(writer)
    },
  )

  it('decodes a message that journalctl prints as a byte array', () => {
    expect(parseJournalEntry(entry({ MESSAGE: [...Buffer.from('\u001b[31mrød')] }))?.text).toBe(
      '\u001b[31mrød',
    )
    expect(parseJournalEntry(entry({ MESSAGE: [0x61, 0xff] }))?.text).toBe('a\u00ff')
  })

  it.each(['', 'no JSON', '7', 'null', entry({}), '{"MESSAGE":"without a time"}'])(
    'parseJournalEntry returns null for the invalid journalctl line %j',
    (line) => {
      expect(parseJournalEntry(line)).toBeNull()
    },
  )
})
