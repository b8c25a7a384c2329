import type { HostCertificates, HostId } from '@drover/protocol'
import { describe, expect, it } from 'vitest'
import type { CachedBackup } from '../../core/backups/choose-backups.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { backupKey } from '../../store/backups/backups.ts'
import type { HostRow } from '../../store/hosts.ts'
import type { RunRow } from '../../store/runs.ts'
import { emptyFleetState, type FleetState } from '../../fleet/state/fleet-state.ts'
import { findClusterProblems } from './cluster-findings.ts'
import { freeSpaceSamplesOf } from '../free-space-samples.ts'

const HOUR = 3_600_000
const DAY = 86_400_000
const NOON = Date.parse('2026-11-21T12:00:00Z')
const ONE = 'h-aaaaaaaaaaaaaaaa' as HostId
const TWO = 'h-bbbbbbbbbbbbbbbb' as HostId

type Scenario = {
  readonly snapshots?: false
  readonly spec?: object
  /** The ages in hours of the server's good snapshots, each of which has a backup. */
  readonly taken?: readonly number[]
  /** The days until each host's certificates expire. `authority` is the same for the CA. */
  readonly left?: Readonly<Record<HostId, number>>
  readonly authority?: number
  readonly run?: Partial<RunRow>
  readonly version?: string
  /** The k3s agent's free disk space on each of the last days, in MB. */
  readonly free?: readonly number[]
  readonly sizeMb?: number
  /** The state of k3s that both hosts report while connected. */
  readonly k3s?: 'stopped' | 'active'
}

const certificates = (left: number, authority: number): HostCertificates => ({
  leaves: { 'agent/client-kubelet.crt': NOON + left * DAY, 'agent/serving-kubelet.crt': NOON + 364 * DAY },
  authorities: { 'server/tls/server-ca.crt': NOON + authority * DAY },
  served: null,
})

const stateWith = (
  cluster: ClusterRow,
  { taken = [1], left = {}, authority = 3600, run, free = [], sizeMb, k3s }: Scenario,
): FleetState => {
  const state = emptyFleetState()
  freeSpaceSamplesOf(state).set(
    TWO,
    free.map((mb, index) => [NOON - (free.length - 1 - index) * DAY, mb, sizeMb]),
  )
  state.clusters.set('home', cluster)
  if (run !== undefined) state.runs.set('home', run as RunRow)
  const good = { cluster: 'home', opens: true, grade: 'consistent' }
  const snapshots = taken.map((hours) => ({ ...good, name: `of-${String(hours)}`, at: NOON - hours * HOUR }))
  for (const snapshot of snapshots)
    state.backups.set(backupKey('home', snapshot.name), { snapshot, since: NOON } as unknown as CachedBackup)
  for (const [id, name] of [
    [ONE, 'one'],
    [TWO, 'two'],
  ] as const)
    state.hosts.set(id, {
      id,
      name,
      facts: {
        value: { facts: { snapshots, k3s: { state: k3s }, etcdFull: null, firewall: { inCharge: null } } },
      },
      inventory: {
        sections: {
          state: {
            certificates: certificates(left[id] ?? 364, authority),
            data: { path: '/var/lib/rancher/k3s', freeMb: free.at(-1) ?? 0 },
          },
        },
      },
    } as unknown as HostRow)
  state.live.set(ONE, { online: k3s !== undefined } as never)
  return state
}

/** Returns the findings at noon for a cluster of one server and one agent. */
const findingsFor = (scenario: Scenario): readonly (readonly [string, object])[] => {
  const cluster = {
    name: 'home',
    createdAt: NOON - 48 * HOUR,
    resolved: { roles: { [ONE]: 'server', [TWO]: 'agent' }, node: {} },
    spec: {
      snapshots: scenario.snapshots ?? { schedule: '0 */6 * * *', timeZone: 'UTC', keep: 3 },
      servers: { count: 3 },
      network: { followAddresses: true },
      options: {},
      serverOptions: {},
      agentOptions: {},
      ...scenario.spec,
      k3s: { version: scenario.version ?? 'v1.36.2+k3s1' },
    },
  } as unknown as ClusterRow
  const findings = findClusterProblems(stateWith(cluster, scenario), cluster, {
    addons: [],
    schedules: [],
    etcd: null,
    now: NOON,
  })
  return findings.map(({ level, said: message }) => [`${level} ${message.code}`, message.args])
}

it('findClusterProblems reports nothing for a healthy cluster', () => {
  expect(findingsFor({})).toEqual([])
})

describe('certificate expiry', () => {
  it('certificates are reported 90 days before they expire, with the earliest host and date', () => {
    expect(findingsFor({ left: { [ONE]: 91 } })).toEqual([])
    expect(findingsFor({ left: { [ONE]: 89, [TWO]: 40 } })).toEqual([
      ['note finding.renewal-planned', { cluster: 'home', host: 'two', date: '2026-12-31', count: 2 }],
    ])
  })

  it('certificates that the spec keeps Drover from renewing are left to the user', () => {
    const spec = { upgrade: { batch: 1, drain: false, timeZone: 'UTC', renewCertificates: false } }
    expect(findingsFor({ spec, left: { [TWO]: 40 } }).map(([word]) => word)).toEqual([
      'note finding.certificates-end',
    ])
  })

  it('an expiring certificate becomes a warning in its last 30 days', () => {
    expect(findingsFor({ left: { [TWO]: 29 } }).map(([word]) => word)).toEqual([
      'asks finding.certificates-end',
    ])
  })

  it('a certificate that has expired is not reported as expiring', () => {
    expect(findingsFor({ left: { [TWO]: -1 } }).map(([word]) => word)).toEqual([
      'asks finding.certificates-expired',
    ])
  })

  it('a CA is reported two years before it expires, and becomes a warning in the last six months', () => {
    const ahead = [731, 729, 181, 179].map((authority) => findingsFor({ authority }).map(([word]) => word))
    expect(ahead).toEqual([[], ['note finding.ca-ends'], ['note finding.ca-ends'], ['asks finding.ca-ends']])
  })
})

describe('k3s end of life', () => {
  it.each([
    ['v1.35.1+k3s1', []],
    ['v1.34.2+k3s1', ['asks finding.line-ends']],
  ])('k3s %s gets an end-of-life warning only if its minor version is near that date', (version, wanted) =>
    expect(findingsFor({ version }).map(([word]) => word)).toEqual(wanted),
  )
})

it('a filling disk is reported with its host and the date on which it will be full', () => {
  expect(findingsFor({ free: [5000, 4000, 3000, 2000] })).toEqual([
    [
      'asks finding.disk-fills',
      { host: 'two', path: '/var/lib/rancher/k3s', free: 2000, date: '2026-11-23' },
    ],
  ])
  expect(findingsFor({ free: [50_000, 49_000, 48_000, 47_000] })).toEqual([])
})

it("a large disk is reported for the date on which it reaches the kubelet's threshold", () => {
  const disk = { free: [56_000, 55_000, 54_000, 53_000], sizeMb: 1_000_000 }
  expect(findingsFor(disk)).toEqual([
    ['asks finding.disk-fills', expect.objectContaining({ date: '2026-11-24' })],
  ])
  const options = { 'kubelet-arg': ['eviction-hard=nodefs.available<1%'] }
  expect(findingsFor({ ...disk, spec: { options } })).toEqual([])
})

describe('snapshots', () => {
  it('a snapshot is reported as overdue two hours after its scheduled time', () => {
    // The newest snapshot is from 05:30, and the next was scheduled for 06:00.
    expect(findingsFor({ taken: [30, 6.5] })).toEqual([
      [
        'asks finding.snapshot-late',
        { cluster: 'home', since: '2026-11-21T05:30Z', planned: '2026-11-21T06:00Z' },
      ],
    ])
    expect(findingsFor({ taken: [5.5] })).toEqual([]) // Not overdue: after a snapshot at 06:30, the next one is due right now.
    expect(findingsFor({ taken: [] })[0]?.[1]).toMatchObject({ since: '2026-11-19T12:00Z' })
  })

  it('no snapshot is overdue without a schedule, or just after a spec was applied', () => {
    expect(findingsFor({ taken: [], snapshots: false })).toEqual([])
    expect(
      findingsFor({ taken: [], run: { state: { kind: 'done' }, endedAt: NOON - HOUR } as never }),
    ).toEqual([])
  })
})
