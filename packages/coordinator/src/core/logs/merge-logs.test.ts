import { describe, expect, it } from 'vitest'
import { type LogLine, formatMessage, createMessage } from '@drover/protocol'
import { type HostLogs, type LogsQuery, mergeLogs } from './merge-logs.ts'

const line = (at: number, kind: LogLine['kind'] = 'sure'): LogLine => ({
  at,
  text: `line ${String(at)}`,
  kind,
})
const host = (name: string, lines: readonly LogLine[], more: Partial<HostLogs> = {}): HostLogs =>
  ({ host: name, lines, more: false, begins: null, ...more }) as HostLogs

const merged = (hosts: readonly HostLogs[], query: Partial<LogsQuery> = {}) => {
  const { lines, gaps, missing, more } = mergeLogs(hosts, {
    component: 'etcd',
    lines: 4,
    since: null,
    now: 9,
    ...query,
  })
  return {
    lines: lines.map(({ at, host: of, sure }) => `${String(at)} ${of}${sure ? '' : '?'}`),
    gaps: gaps.map(({ at, said: message }) => `${String(at)} ${formatMessage(message)}`),
    missing: missing.map(({ host: of, said: message }) => `${of}: ${formatMessage(message)}`),
    more,
  }
}

describe('mergeLogs', () => {
  it('orders the lines of all hosts by time, and lists the hosts that returned none', () => {
    const two = host('two', [line(2), line(4, 'maybe')])
    expect(
      merged([host('one', [line(1), line(3)]), two, { host: 'three', missing: createMessage('log.silent') }]),
    ).toEqual({
      lines: ['1 one', '2 two', '3 one', '4 two?'],
      gaps: [],
      missing: ['three: its Drover agent is unreachable'],
      more: false,
    })
  })

  it('keeps the newest lines, and reports truncation only when the query has a time range', () => {
    const hosts = [host('one', [line(1), line(3), line(5)]), host('two', [line(2), line(4)], { more: true })]
    const lines = ['2 two', '3 one', '4 two', '5 one']
    expect(merged(hosts, { lines: 4 })).toMatchObject({ lines, more: false })
    expect(merged(hosts, { since: 60 })).toMatchObject({ lines, more: true })
  })

  it('marks the places where log lines are missing', () => {
    const dropped = { at: 2, text: 'Suppressed 120 messages from k3s.service', kind: 'gap' } as const
    expect(
      merged([host('one', [line(1), dropped, line(3)], { begins: { at: 0, why: 'boot' } })]).gaps,
    ).toEqual([
      '0 the journal on one begins here: it is lost at each reboot',
      '2 the journal on one dropped lines of k3s here, because they came too fast (lines: 120)',
    ])
    expect(merged([host('one', [], { more: true })]).gaps).toEqual([
      '9 there are older lines on one, which are left out here',
    ])
    expect(merged([host('one', [line(1)], { more: true })]).gaps).toEqual([
      '1 there are older lines on one, which are left out here',
    ])
  })
})
