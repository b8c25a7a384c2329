import { type LogLine, tryParseJson } from '@drover/protocol'

/** The source of a line in k3s's systemd journal: a k3s server or agent, systemd, or journald itself. */
export type JournalWriter = 'server' | 'agent' | 'systemd' | 'journal'

/** One line of k3s's systemd journal. `at` is Unix time in ms. */
export type JournalEntry = { readonly at: number; readonly writer: JournalWriter; readonly text: string }

/** The fields that {@link parseJournalEntry} needs in addition to those that journalctl always prints. */
export const JOURNAL_ENTRY_FIELDS = 'MESSAGE,_SYSTEMD_UNIT,SYSLOG_IDENTIFIER'

/** Parses one line of `journalctl -o json` output. Returns null if it isn't a valid entry. */
export const parseJournalEntry = (line: string): JournalEntry | null => {
  const fields = parseFields(line)
  const at = Math.floor(Number(fields['__REALTIME_TIMESTAMP']) / 1000)
  const text = textOf(fields['MESSAGE'])
  return Number.isSafeInteger(at) && text !== null ? { at, writer: writerOf(fields), text } : null
}

const parseFields = (line: string): Readonly<Record<string, unknown>> => {
  const value = tryParseJson(line)
  return typeof value === 'object' && value !== null ? (value as Readonly<Record<string, unknown>>) : {}
}

/** journalctl prints a message as a byte array if it contains terminal escapes or invalid text. */
const textOf = (message: unknown): string | null => {
  if (typeof message === 'string') return message
  if (!Array.isArray(message)) return null
  const bytes = message.map(Number)
  try {
    return decodeURIComponent(bytes.map((byte) => `%${byte.toString(16).padStart(2, '0')}`).join(''))
  } catch {
    return String.fromCharCode(...bytes.slice(0, MAX_MESSAGE_BYTES))
  }
}

const MAX_MESSAGE_BYTES = 4_096

const writerOf = (fields: Readonly<Record<string, unknown>>): JournalWriter => {
  const name = fields['SYSLOG_IDENTIFIER']
  if (name === 'systemd-journald') return 'journal'
  if (name === 'systemd') return 'systemd'
  return fields['_SYSTEMD_UNIT'] === 'k3s-agent.service' ? 'agent' : 'server'
}

/** Parses containerd's log file. A line without a timestamp inherits the previous line's. */
export const parseContainerdLog = (text: string): readonly LogLine[] => {
  let at = 0
  return text.split('\n').flatMap((line) => {
    if (line === '') return []
    const timestamp = Date.parse(/^time="([^"]+)"/.exec(line)?.[1] ?? '')
    at = Number.isNaN(timestamp) ? at : timestamp
    return [{ at, text: line, kind: 'sure' as const }]
  })
}
