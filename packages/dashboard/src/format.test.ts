import { createMessage } from '@drover/protocol'
import { buildOverviewHost } from '@drover/test/kit/builders/overview.ts'
import { expect, it } from 'vitest'
import { formatDateTime, closestName, hostStatusLabel, splitHeadline } from './format.ts'

const NOW = new Date(2026, 11, 14, 7, 12).getTime()

it("formatDateTime shows the day and year only when they differ from today's", () => {
  const times = [new Date(2026, 11, 14, 0, 4), new Date(2026, 11, 2, 14, 2), new Date(2025, 11, 14, 7, 0)]
  expect(times.map((at) => formatDateTime(at.getTime(), NOW))).toEqual([
    '00:04',
    '2 Dec, 14:02',
    '14 Dec 2025, 07:00',
  ])
})

it.each([
  [{ node: 'ready', reached: null }, 'unreachable; k3s is still running'],
  [{ node: 'notReady', reached: false }, 'down'],
  [{ node: 'notReady', reached: true }, "unreachable; its Node isn't Ready"],
  [{ node: 'ready', reached: false }, "unreachable; the other servers can't reach it either"],
  [
    { node: null, reached: null, occupant: { host: 'b', isReinstalled: true, isFree: true } },
    'reinstalled as b',
  ],
  [
    { node: null, reached: null, occupant: { host: 'b', isReinstalled: false, isFree: true } },
    'unreachable; b has its address',
  ],
  [{ node: null, reached: null }, 'unreachable; k3s state unknown'],
] as const)(
  'a host\'s status says "down" or "unreachable" depending on what the other servers report: %j',
  (others, words) => {
    expect(hostStatusLabel(buildOverviewHost('a', { others, silentSince: NOW - 60_000 }), [], NOW)[1]).toBe(
      `${words}; last seen 07:11:00`,
    )
  },
)

it("a waiting host's status shows how long it has waited, what ends the wait and the time limit", () => {
  const wait = {
    key: '',
    reason: createMessage('wait.node'),
    on: ['a'],
    endsWhen: createMessage('wait.node.ends'),
    limitMs: 300_000,
    atLimit: 'ask',
    since: NOW - 12_000,
  } as const
  expect(hostStatusLabel(buildOverviewHost('a'), [{ ...wait, on: ['a'] }], NOW)[1]).toBe(
    "waiting 12 s: its Node isn't Ready yet; ends when it's Ready; needs attention after 5 min",
  )
})

it('closestName returns the known name that is most similar to a mistyped one', () =>
  expect(closestName('node-9', ['spare-9', 'node-3', 'n'])).toBe('node-3'))

const LONG = 'and so on '.repeat(20).trim()

it.each([
  ['node-2 is down. To fix it: turn it on.', ''],
  ['node-2 is down. So is node-3.', LONG],
  ['home needs attention:', `shop/web: ${LONG}`],
  ['To fix it,', `run \`drover apply: ${LONG}\``],
])('splitHeadline ends a headline after "%s"', (head, rest) => {
  expect(splitHeadline(`${head} ${rest}`.trim())).toEqual([head, rest])
})
