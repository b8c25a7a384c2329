import { k3sLogLine } from '@drover/test/kit/host-model/k3s.ts'
import { expect, it } from 'vitest'
import {
  type ErrorHistory,
  repeatedErrorsOf,
  type RepeatRule,
  WHILE_STARTING,
  WHILE_UP,
  withErrorsIn,
} from './repeated-errors.ts'

const WAITING = 'Waiting to retrieve agent configuration; server is not ready: no route to 10.0.0.9'
const NOT_READY = k3sLogLine(
  'error',
  'Sending HTTP/1.1 503 response to 127.0.0.1:34206: runtime core not ready',
)
const ROUTINE = k3sLogLine('info', 'COMPACT deleted 212 rows from 209 revisions in 3.1ms')
const ETCD_WARNING =
  '{"level":"warn","msg":"prober detected unhealthy status","error":"dial tcp: i/o timeout"}'

/** Returns what counts as repeated after reads that are `everyS` seconds apart. */
const repeatedAfter = (
  rule: RepeatRule,
  everyS: number,
  reads: readonly (readonly string[])[],
): readonly string[] => {
  let history: ErrorHistory = new Map()
  for (const [index, lines] of reads.entries())
    history = withErrorsIn(history, { lines, now: index * everyS * 1_000 }, rule)
  return repeatedErrorsOf(history, rule, (reads.length - 1) * everyS * 1_000)
}
const times = (count: number, ...lines: string[]): string[][] => Array.from({ length: count }, () => lines)

it.each([
  [k3sLogLine('info', WAITING), WAITING],
  ['time="t" level=warning msg="Tunnel closed" error="EOF"', 'Tunnel closed: EOF'],
  ['I0504 10:00:00.1 7 csi.go:12] Failed to contact API server', 'Failed to contact API server'],
  [ETCD_WARNING, 'prober detected unhealthy status: dial tcp: i/o timeout'],
])('a starting k3s repeats an error once it has logged it for a minute: %s', (line, message) => {
  expect(repeatedAfter(WHILE_STARTING, 10, times(6, line, ROUTINE))).toEqual([])
  expect(repeatedAfter(WHILE_STARTING, 10, times(7, line, ROUTINE))).toEqual([message])
})

it('what the start waits for comes before an older symptom, and ends when k3s stops logging it', () => {
  const stuck = [...times(2, NOT_READY), ...times(7, NOT_READY, k3sLogLine('info', WAITING))]
  expect(repeatedAfter(WHILE_STARTING, 10, stuck)[0]).toBe(WAITING)
  expect(repeatedAfter(WHILE_STARTING, 10, [...stuck, ...times(9)])).toEqual([])
})

it('a flood of different errors hides none that is repeated', () => {
  const flood = Array.from({ length: 200 }, (_, index) => k3sLogLine('error', 'x'.repeat(index + 1)))
  expect(repeatedAfter(WHILE_STARTING, 10, [flood, ...times(7, k3sLogLine('info', WAITING))])).toEqual([
    WAITING,
  ])
})

it("while k3s is up, its own errors count at any level, but not etcd's warnings or a single burst", () => {
  const line = k3sLogLine('info', WAITING)
  expect(repeatedAfter(WHILE_UP, 300, times(3, line, ROUTINE, ETCD_WARNING))).toEqual([WAITING])
  expect(repeatedAfter(WHILE_UP, 300, [[line, line, line]])).toEqual([])
})

it("an error of several lines is quoted with its first one, and isn't taken for another", () => {
  const header = 'E0504 10:00:00.1 7 controller.go:157] "Unhandled Error" err=<'
  expect(repeatedAfter(WHILE_UP, 300, times(3, header, '\tno metrics API'))).toEqual([
    '"Unhandled Error" err=no metrics API',
  ])
  const different = ['one', 'other', 'third'].map((detail) => [header, detail])
  expect(repeatedAfter(WHILE_UP, 300, different)).toEqual([])
})

it('a frequent error is over after one quiet read, and one that comes every five minutes is not', () => {
  const line = k3sLogLine('info', WAITING)
  const frequent = times(7, ...Array.from({ length: 20 }, () => line))
  expect(repeatedAfter(WHILE_UP, 100, frequent)).toEqual([WAITING])
  expect(repeatedAfter(WHILE_UP, 100, [...frequent, []])).toEqual([])
  expect(repeatedAfter(WHILE_UP, 300, [...times(3, line), []])).toEqual([WAITING])
})
