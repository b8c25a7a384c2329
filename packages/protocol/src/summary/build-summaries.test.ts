import {
  buildFalseCondition,
  buildTestOverview,
  buildOverviewCluster,
  buildOverviewHost,
  buildOverviewServer,
  TEST_OVERVIEW_TIMESTAMP,
} from '@drover/test/kit/builders/overview.ts'
import { expect, it } from 'vitest'
import type { Condition } from '../resources/condition.ts'
import type { Overview, ClusterOverview, HostOverview } from '../resources/overview.ts'
import { buildSummaries, utcTimeFormatter } from './build-summaries.ts'
import { createMessage } from '../messages/format-message.ts'

const SILENT = { silentSince: TEST_OVERVIEW_TIMESTAMP - 480_000 } as const
const DOWN = { ...SILENT, others: { node: 'notReady', reached: false } } as const
const up = (count: number, of = 3): Partial<ClusterOverview> => ({
  votes: { of, up: count, needed: Math.floor(of / 2) + 1 },
})
const on = (...hosts: string[]): Partial<Condition> => ({ hosts })
const STOPPED = buildFalseCondition('K3sRunning', 'K3sStopped', { ...on('s2'), remedy: 'Apply.' })
const UNREACHABLE = buildFalseCondition('Reachable', 'HostUnreachable', on('s2'))
const NO_RESTORE_POINT = buildFalseCondition('SnapshotRecent', 'NoRestorePoint')
const CHECKING = buildFalseCondition('DNSReachable', 'Checking', { status: 'Unknown' })
const MUTED = { reason: 'in repair', by: 'anna', until: null }
const quorum = (reason: string, causedBy: string): Condition =>
  buildFalseCondition('EtcdQuorum', reason, { ...on('s2'), causedBy })
const AT_RISK = { ...up(2), conditions: [UNREACHABLE, quorum('QuorumAtRisk', 'HostUnreachable')] }
const having = (...conditions: Condition[]): Overview => buildTestOverview({ conditions })
const RUN = {
  id: 'r',
  forecast: 'f',
  state: 'running',
  said: null,
  done: 11,
  planned: 14,
  startedAt: 0,
} as const
const PLAN = {
  forecast: 'f',
  does: [createMessage('outline.add', { hosts: '2 servers' })],
  since: TEST_OVERVIEW_TIMESTAMP - 420_000,
}
const servers = (patch: Partial<HostOverview>, ...names: readonly string[]): HostOverview[] =>
  names.map((name) => buildOverviewServer(name, patch))
const presses = (patch: Partial<HostOverview>): HostOverview[] =>
  [1, 2, 3].map((at) => buildOverviewHost(`press-${String(at)}`, { ...SILENT, ...patch }))
const alone = (patch: Partial<HostOverview>, count: number): Overview => ({
  ...buildTestOverview({ datastore: 'sqlite', ...up(count, 1) }),
  hosts: [buildOverviewServer('s1', { member: null, ...patch })],
})
const headlines = (live: Overview): readonly string[] =>
  buildSummaries(live, { clock: utcTimeFormatter(TEST_OVERVIEW_TIMESTAMP) }, TEST_OVERVIEW_TIMESTAMP).map(
    ({ mark, sentence: expected }) => `${mark}: ${expected}`,
  )

it.each<[string, Overview]>([
  [
    'lost: QuorumLost.',
    buildTestOverview(
      { conditions: [UNREACHABLE, quorum('QuorumLost', 'HostUnreachable')] },
      servers(DOWN, 's2'),
    ),
  ],
  ['lost: K3sStopped. QuorumLost. Apply.', having(STOPPED, quorum('QuorumLost', 'K3sStopped'))],
  [
    'silent: All hosts in home have been unreachable since 07:04 UTC.',
    buildTestOverview(up(0), servers(SILENT, 's1', 's2', 's3')),
  ],
  ['lost: NoRestorePoint.', having(NO_RESTORE_POINT)],
  [
    'ask: The run on home needs attention: that is the approved limit.',
    buildTestOverview({ run: { ...RUN, state: 'asking', said: createMessage('run.limit') } }),
  ],
  ['lost: s2 has been down since 07:04 UTC. QuorumAtRisk.', buildTestOverview(AT_RISK, servers(DOWN, 's2'))],
  ['lost: K3sStopped. QuorumAtRisk. Apply.', having(STOPPED, quorum('QuorumAtRisk', 'K3sStopped'))],
  ['lost: K3sStopped. Apply.', having(STOPPED, quorum('VoterMissing', 'K3sStopped'))],
  [
    'lost: EtcdFull. QuorumAtRisk.',
    having(
      buildFalseCondition('EtcdAlarmsClear', 'EtcdFull'),
      buildFalseCondition('K3sRunning', 'CrashLoop', { ...on('s2'), causedBy: 'EtcdFull' }),
      quorum('QuorumAtRisk', 'EtcdFull'),
    ),
  ],
  [
    'well: home is healthy: 3/3 nodes Ready, 3 servers (tolerates 1 failure), restore proved at 07:04 UTC.',
    buildTestOverview({ provedAt: TEST_OVERVIEW_TIMESTAMP - 480_000 }),
  ],
  ['wait: Checking the health of home.', having(CHECKING, CHECKING)],
  [
    'work: Drover is changing home; 11 of 14 steps are done.',
    buildTestOverview({ run: RUN, conditions: [CHECKING] }),
  ],
  [
    'ask: EtcdFull.',
    buildTestOverview({
      findings: [{ level: 'asks', said: { code: 'finding.etcd-full', args: {} }, on: [] }],
      conditions: [
        buildFalseCondition('EtcdAlarmsClear', 'EtcdFull', {
          findings: ['finding.etcd-full'],
          fromFinding: true,
        }),
      ],
    }),
  ],
  [
    'next: The coordinator is too old to check the health of clusters.',
    buildTestOverview({ conditions: undefined }),
  ],
  ['silent: s2 has been unreachable since 07:04 UTC.', buildTestOverview({}, servers(SILENT, 's2'))],
  [
    'silent: 3 hosts in home have been unreachable since 07:04 UTC: all behind 10.20.3.1.',
    buildTestOverview({}, presses({ via: '10.20.3.1' })),
  ],
  [
    'silent: 3 hosts in home have been unreachable since 07:04 UTC: all in hall-3.',
    buildTestOverview({}, presses({ site: 'hall-3' })),
  ],
  ['silent: 3 hosts in home have been unreachable since 07:04 UTC.', buildTestOverview({}, presses({}))],
  [
    'ask: A plan for home has been waiting for approval since 07:05 UTC: it adds 2 servers.',
    buildTestOverview({ pending: PLAN }),
  ],
  [
    'work: Drover is changing home; 11 of 14 steps are done.',
    buildTestOverview({ run: RUN }, [buildOverviewHost('a', { k3s: 'stopped' })]),
  ],
  [
    'ask: new is waiting for approval.',
    buildTestOverview({}, [buildOverviewHost('new', { cluster: null, state: 'pending' })]),
  ],
  [
    'wait: Waiting for s2 to reconnect.',
    buildTestOverview({}, servers({ silentSince: TEST_OVERVIEW_TIMESTAMP - 44_000 }, 's2')),
  ],
  [
    'wait: Waiting for s1, s2, s3 to reconnect.',
    {
      ...buildTestOverview(up(0), servers(SILENT, 's1', 's2', 's3')),
      startedAt: TEST_OVERVIEW_TIMESTAMP - 5_000,
    },
  ],
  [
    'lost: old has been down since 2026-12-13 07:12 UTC.',
    buildTestOverview({}, [
      buildOverviewHost('old', { ...DOWN, silentSince: TEST_OVERVIEW_TIMESTAMP - 86_400_000 }),
    ]),
  ],
  [
    'well: home is healthy: 3 servers (tolerates 1 failure).',
    buildTestOverview({}, [buildOverviewHost('new', { others: { node: null, reached: null } })]),
  ],
  [
    'well: home is healthy: 3/3 nodes Ready, 3 servers (tolerates 1 failure).',
    buildTestOverview({ restorePoint: null, snapshotDueAt: null }),
  ],
  [
    'well: home is healthy: 3/3 nodes Ready, 3 servers (tolerates 1 failure).',
    buildTestOverview({ restorePoint: null, snapshotDueAt: TEST_OVERVIEW_TIMESTAMP - 60_000 }),
  ],
  ['well: home is healthy: 1/1 node Ready, 1 server (no redundancy).', alone({}, 1)],
  [
    'well: All 2 clusters are healthy.',
    { ...buildTestOverview(), clusters: [buildOverviewCluster(), buildOverviewCluster({ name: 'shop' })] },
  ],
  [
    'next: 2 hosts are free. Describe the cluster you want.',
    {
      ...buildTestOverview(),
      clusters: [],
      hosts: [null, null, 'active'].map((k3s, at) => buildOverviewHost(String(at), { cluster: null, k3s })),
    },
  ],
])('the only status summary for the given cluster state is: %s', (expected, live) =>
  expect(headlines(live)).toEqual([expected]),
)

it('the status summary still reports a long-dead server while fault tolerance is reduced', () => {
  const old = { ...DOWN, silentSince: TEST_OVERVIEW_TIMESTAMP - 9 * 86_400_000 }
  expect(headlines(buildTestOverview(AT_RISK, servers(old, 's2')))).toEqual([
    expect.stringContaining('down since 2026-12-05 07:12 UTC'),
  ])
})

it('buildSummaries sorts status summaries by severity and can filter them by cluster', () => {
  const live = buildTestOverview({ run: RUN }, presses({}))
  const both = {
    ...live,
    clusters: [
      ...live.clusters,
      buildOverviewCluster({ name: 'shop', pending: PLAN, conditions: [NO_RESTORE_POINT] }),
    ],
  }
  const kinds = (cluster?: string): readonly string[] =>
    buildSummaries(both, { cluster, clock: String }, TEST_OVERVIEW_TIMESTAMP).map(({ kind }) => kind)
  expect([kinds(), kinds('shop')]).toEqual([
    ['silent', 'no-restore-point', 'plan', 'run'],
    ['no-restore-point', 'plan'],
  ])
})

it('hosts that became unreachable more than a minute apart get separate status summaries', () => {
  const hosts = [
    buildOverviewHost('a', SILENT),
    buildOverviewHost('b', { silentSince: SILENT.silentSince + 61_000 }),
  ]
  expect(headlines(buildTestOverview({}, hosts)).join()).toMatch(
    /^silent: b has .* 07:05 UTC.,silent: a has /,
  )
})

it('a muted outage is still shown, but after everything that is not muted', () => {
  const conditions = [
    { ...UNREACHABLE, muted: MUTED },
    quorum('QuorumAtRisk', 'HostUnreachable'),
    NO_RESTORE_POINT,
  ]
  const live = buildTestOverview({ conditions }, servers(DOWN, 's2'))
  expect(
    buildSummaries(live, { clock: String }, live.at).map(({ kind, isMuted }) => [kind, isMuted]),
  ).toEqual([
    ['no-restore-point', undefined],
    ['no-spare', true],
  ])
})

it.each([
  [480_001, SILENT, true],
  [480_000, SILENT, false],
  [480_001, {}, false],
])(
  'with offlineAlertAfter %i ms and a host that is %j, alerts are held: %s',
  (offlineAlertAfterMs, host, isHeld) => {
    const overview = buildTestOverview(
      { offlineAlertAfterMs, conditions: [NO_RESTORE_POINT] },
      servers(host, 's1', 's2', 's3'),
    )
    const summaries = buildSummaries(overview, { clock: utcTimeFormatter(0) }, TEST_OVERVIEW_TIMESTAMP)
    expect(new Set(summaries.map(({ isMuted }) => isMuted === true))).toEqual(new Set([isHeld]))
  },
)

it('the remedy for a finding on several hosts names one of them', () => {
  const findings = ['s1', 's2'].map((host) => ({
    level: 'asks' as const,
    said: createMessage('finding.flapping', { host }),
    on: [host],
  }))
  const [{ lines }] = buildSummaries(
    buildTestOverview({ findings }),
    { clock: String, remedy: ({ args }) => `drover logs ${args['host']}` },
    TEST_OVERVIEW_TIMESTAMP,
  )
  expect(lines).toEqual(['Next: drover logs s1; likewise for the others.'])
})

it("a contact from before the coordinator's start isn't given as the time of the loss", () => {
  const overview = { ...buildTestOverview(AT_RISK, servers(DOWN, 's2')), startedAt: SILENT.silentSince + 1 }
  const now = TEST_OVERVIEW_TIMESTAMP
  expect(buildSummaries(overview, { clock: utcTimeFormatter(now) }, now)[0].sentence).toMatch(
    /^s2 is down \(last recorded contact: 07:04 UTC\)\./,
  )
})
