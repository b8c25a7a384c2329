import type { Condition, Overview, ClusterOverview, HostOverview } from '@drover/protocol'

/** The timestamp of test overviews: 07:12 UTC. */
export const TEST_OVERVIEW_TIMESTAMP = Date.UTC(2026, 11, 14, 7, 12)

/** Builds an idle k3s agent of cluster `home`. */
export const buildOverviewHost = (name: string, patch: Partial<HostOverview> = {}): HostOverview => ({
  name,
  state: 'active',
  cluster: 'home',
  role: 'agent',
  member: null,
  leads: false,
  enrolledAt: 0,
  joinToken: null,
  silentSince: null,
  others: { node: 'ready', reached: null },
  k3s: 'active',
  fatal: null,
  does: null,
  findings: [],
  ip: '10.0.0.11',
  via: '10.0.0.1',
  from: null,
  site: null,
  cpus: 4,
  memoryMb: 8_192,
  freeMb: 60_000,
  os: 'Debian 12',
  kernel: '6.1',
  arch: 'amd64',
  version: 'v1.36.2+k3s1',
  agent: '0.1.0',
  clockMs: 0,
  fsyncUs: 1_000,
  ...patch,
})

/** Builds a server of cluster `home` that is an etcd voter. */
export const buildOverviewServer = (name: string, patch: Partial<HostOverview> = {}): HostOverview =>
  buildOverviewHost(name, {
    role: 'server',
    member: 'voter',
    others: { node: 'ready', reached: true },
    ...patch,
  })

/** Builds cluster `home` with three etcd voters and a one-hour-old snapshot. */
export const buildOverviewCluster = (patch: Partial<ClusterOverview> = {}): ClusterOverview => ({
  name: 'home',
  datastore: 'etcd',
  createdAt: 0,
  votes: { of: 3, up: 3, needed: 2 },
  restorePoint: TEST_OVERVIEW_TIMESTAMP - 3_600_000,
  snapshotDueAt: 0,
  nextSnapshots: [],
  run: null,
  pending: null,
  differs: [],
  waits: [],
  findings: [],
  conditions: [],
  ...patch,
})

/**
 * Builds an overview of cluster `home` with servers s1 to s3. `hosts` are added, or replace a server of the
 * same name.
 */
export const buildTestOverview = (
  cluster: Partial<ClusterOverview> = {},
  hosts: readonly HostOverview[] = [],
): Overview => ({
  seq: 1,
  at: TEST_OVERVIEW_TIMESTAMP,
  startedAt: 0,
  version: '0.1.0',
  clusters: [buildOverviewCluster(cluster)],
  hosts: [
    ...new Map(
      [...['s1', 's2', 's3'].map((name) => buildOverviewServer(name)), ...hosts].map((host) => [
        host.name,
        host,
      ]),
    ).values(),
  ],
})

/** Builds a condition that has just become False, with its reason as its message. */
export const buildFalseCondition = (
  type: Condition['type'],
  reason: string,
  patch: Partial<Condition> = {},
): Condition => ({
  type,
  status: 'False',
  reason,
  message: `${reason}.`,
  evidence: null,
  remedy: null,
  command: null,
  hosts: [],
  lastTransitionTime: TEST_OVERVIEW_TIMESTAMP,
  muted: null,
  ...patch,
})
