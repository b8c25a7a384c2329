import { buildLive, liveCluster, liveHost, liveServer, NOON } from '@drover/test/kit/builders/live.ts'
import { expect, it } from 'vitest'
import type { Live, LiveCluster, LiveHost } from '../resources/live.ts'
import { answers, utcClock } from './answer.ts'
import { say } from './render.ts'

const SILENT = { silentSince: NOON - 480_000 } as const
const DOWN = { ...SILENT, others: { node: 'notReady', reached: false } } as const
const UNREADY = { others: { node: 'notReady', reached: true } } as const
const RUN = {
  id: 'r',
  forecast: 'f',
  state: 'running',
  said: null,
  done: 11,
  planned: 14,
  startedAt: 0,
} as const
const PLAN = { forecast: 'f', does: [say('outline.add', { hosts: '2 servers' })], since: NOON - 420_000 }
const up = (count: number, of = 3): Partial<LiveCluster> => ({
  votes: { of, up: count, needed: Math.floor(of / 2) + 1 },
})
const servers = (patch: Partial<LiveHost>, ...names: readonly string[]): LiveHost[] =>
  names.map((name) => liveServer(name, patch))
const presses = (patch: Partial<LiveHost>): LiveHost[] =>
  [1, 2, 3].map((at) => liveHost(`press-${String(at)}`, { ...SILENT, ...patch }))
const alone = (patch: Partial<LiveHost>, count: number): Live => ({
  ...buildLive({ datastore: 'sqlite', ...up(count, 1) }),
  hosts: [liveServer('s1', { member: null, ...patch })],
})
const told = (live: Live): readonly string[] =>
  answers(live, { clock: utcClock(NOON) }, NOON).map(({ mark, sentence }) => `${mark}: ${sentence}`)

it.each<[string, Live]>([
  [
    "lost: home can't accept writes: 1 of its 3 servers is left, and 2 must agree.",
    buildLive(up(0), [
      ...servers(DOWN, 's2', 's3'),
      liveServer('s1', { k3s: 'starting', fatal: 'leaderelection lost' }),
    ]),
  ],
  [
    "lost: home can't accept writes: its 3 servers have no leader.",
    buildLive(up(0), servers({ others: DOWN.others }, 's1', 's2', 's3')),
  ],
  ["lost: home can't accept writes: k3s isn't running on its only server.", alone({ k3s: 'failed' }, 0)],
  [
    'silent: All hosts in home have been silent since 07:04 UTC.',
    buildLive(up(0), servers(SILENT, 's1', 's2', 's3')),
  ],
  ['lost: home has no restore point.', buildLive({ restorePoint: null })],
  [
    'ask: The run on home asks you what to do: that is the approved limit.',
    buildLive({ run: { ...RUN, state: 'asking', said: say('run.limit') } }),
  ],
  [
    "lost: s2 has been down since 07:04 UTC. home can't lose another server.",
    buildLive(up(2), servers(DOWN, 's2')),
  ],
  [
    "lost: k3s isn't running on s2. home can't lose another server.",
    buildLive(up(2), servers({ k3s: 'stopped' }, 's2')),
  ],
  ["lost: s2 isn't voting.", buildLive(up(4, 5), servers({ others: DOWN.others }, 's2'))],
  ["ask: The Node of s2 isn't Ready.", buildLive({}, servers(UNREADY, 's2'))],
  ["ask: The Nodes of s2, s3 aren't Ready.", buildLive({}, servers(UNREADY, 's2', 's3'))],
  ['wait: k3s is starting on s2.', buildLive({}, servers({ ...UNREADY, k3s: 'starting' }, 's2'))],
  [
    'work: Drover is changing home; 11 of 14 steps are done.',
    buildLive({ run: RUN }, servers(UNREADY, 's2')),
  ],
  ['silent: s2 has been silent since 07:04 UTC.', buildLive({}, servers(SILENT, 's2'))],
  [
    'silent: 3 hosts in home have been silent since 07:04 UTC: all behind 10.20.3.1.',
    buildLive({}, presses({ via: '10.20.3.1' })),
  ],
  [
    'silent: 3 hosts in home have been silent since 07:04 UTC: all in hall-3.',
    buildLive({}, presses({ site: 'hall-3' })),
  ],
  ['silent: 3 hosts in home have been silent since 07:04 UTC.', buildLive({}, presses({}))],
  [
    'ask: A plan for home has been waiting for approval since 07:05 UTC: it adds 2 servers.',
    buildLive({ pending: PLAN }),
  ],
  [
    'work: Drover is changing home; 11 of 14 steps are done.',
    buildLive({ run: RUN }, [liveHost('a', { k3s: 'stopped' })]),
  ],
  [
    'ask: new is waiting to be let in.',
    buildLive({}, [liveHost('new', { cluster: null, state: 'pending' })]),
  ],
  ['wait: Waiting for s2 to reconnect.', buildLive({}, servers({ silentSince: NOON - 44_000 }, 's2'))],
  [
    'wait: Waiting for s1, s2, s3 to reconnect.',
    { ...buildLive(up(0), servers(SILENT, 's1', 's2', 's3')), startedAt: NOON - 5_000 },
  ],
  [
    'well: All is well: home can lose 1 of its 3 servers.',
    buildLive({}, [liveHost('old', { silentSince: NOON - 86_400_000 })]),
  ],
  [
    'well: All is well: home can lose 1 of its 3 servers.',
    buildLive({ restorePoint: null, snapshotDueAt: null }),
  ],
  [
    'well: All is well: home can lose 1 of its 3 servers.',
    buildLive({ restorePoint: null, snapshotDueAt: NOON - 60_000 }),
  ],
  ["well: All is well: home has 1 server, and can't lose any.", alone({}, 1)],
  [
    'well: All is well in 2 clusters.',
    { ...buildLive(), clusters: [liveCluster(), liveCluster({ name: 'shop' })] },
  ],
  ['next: 3 hosts are free. Describe the cluster you want.', { ...buildLive(), clusters: [] }],
])('produces exactly one summary: %s', (sentence, live) => expect(told(live)).toEqual([sentence]))

it("keeps reporting a long-dead server while the cluster's fault tolerance is reduced", () => {
  const old = { ...DOWN, silentSince: NOON - 9 * 86_400_000 }
  expect(told(buildLive(up(2), servers(old, 's2')))).toEqual([
    expect.stringContaining('down since 2026-12-05 07:12 UTC'),
  ])
})

it('sorts summaries by severity and can filter them by cluster', () => {
  const live = buildLive({ run: RUN }, presses({}))
  const both = {
    ...live,
    clusters: [...live.clusters, liveCluster({ name: 'shop', pending: PLAN, restorePoint: null })],
  }
  const kinds = (cluster?: string): readonly string[] =>
    answers(both, { cluster, clock: String }, NOON).map(({ kind }) => kind)
  expect([kinds(), kinds('shop')]).toEqual([
    ['no-restore-point', 'silent', 'plan', 'run'],
    ['no-restore-point', 'plan'],
  ])
})

it('reports hosts separately if they became unreachable more than a minute apart', () => {
  const hosts = [liveHost('a', SILENT), liveHost('b', { silentSince: SILENT.silentSince + 61_000 })]
  expect(told(buildLive({}, hosts)).join()).toMatch(/^silent: b has .* 07:05 UTC.,silent: a has /)
})
