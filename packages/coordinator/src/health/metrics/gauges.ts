import {
  CLUSTER_CONDITIONS,
  type ClusterOverview,
  type HostOverview,
  type NotificationChannelResponse,
  type Overview,
} from '@drover/protocol'
import { CAUSES } from '@drover/protocol/health'
import { hasK3sFailed, isHostDown, isHostUnreachable, clusterFaultTolerance } from '@drover/protocol/summary'
import type { ClusterHealth } from '../cluster-health.ts'
import { BACKUP_GAUGES, type BackupSource, type Sample } from './backup-gauges.ts'
import { isRootFault } from '../../core/health/verdict.ts'
import { conditionEntriesOf } from '../conditions/responses.ts'
import type { Context } from '../../fleet/context.ts'
import { listRestoreCandidates } from '../../backups/snapshots/restore-candidates.ts'
import { certificatesView } from '../status/certificates.ts'
import type { HostRow } from '../../store/hosts.ts'
import type { TaskStatus } from '../../fleet/state/tasks.ts'
import { memberHostsOf } from '../../fleet/state/fleet-state.ts'
import { VOLUME_GAUGES } from './volume-gauges.ts'

type Source = BackupSource & {
  readonly context: Pick<Context, 'state' | 'keys' | 'now' | 'wallTime'>
  readonly conditions: readonly ClusterHealth[]
  readonly live: Overview
  readonly channels: readonly NotificationChannelResponse[]
  readonly now: number
}
type Labels = Sample[0]
type Measure = (source: Source) => readonly Sample[]
type Values = number | null | undefined | readonly Sample[]

const MB = 1_048_576
const scaled = (value: number | null | undefined, by: number): number | null =>
  typeof value === 'number' ? value * by : null

const withLabels = (labels: Labels, values: Values): readonly Sample[] =>
  typeof values === 'number'
    ? [[labels, values]]
    : (values ?? []).map(([more, value]) => [{ ...labels, ...more }, value])

const perCluster =
  (measure: (cluster: ClusterOverview, source: Source) => Values): Measure =>
  (source) =>
    source.live.clusters.flatMap((cluster) => withLabels({ cluster: cluster.name }, measure(cluster, source)))

const serversOf = ({ context: { state } }: Source, cluster: string): readonly HostRow[] => {
  const { roles = {} } = state.clusters.get(cluster)?.resolved ?? {}
  return memberHostsOf(state, roles).filter(({ id }) => (roles as Record<string, string>)[id] === 'server')
}

const perServer = (measure: (host: HostRow) => Values): Measure =>
  perCluster(({ name }, source) =>
    serversOf(source, name).flatMap((host) => withLabels({ host: host.name }, measure(host))),
  )

/**
 * Counts the occurrences of each label value. Values with a count of zero are included, so that alerts never
 * miss a series.
 */
const countByLabel = (label: string, all: readonly string[], found: readonly string[]): readonly Sample[] =>
  all.map((value) => [{ [label]: value }, found.filter((one) => one === value).length])

const HOST_STATES = ['connected', 'failed', 'silent', 'down', 'pending'] as const

const stateOf = (host: HostOverview, { live, now }: Source): (typeof HOST_STATES)[number] => {
  if (host.state === 'pending') return 'pending'
  if (isHostUnreachable(host, live, now)) return isHostDown(host) ? 'down' : 'silent'
  return hasK3sFailed(host) ? 'failed' : 'connected'
}

const waitsBy = (measure: (since: readonly number[], now: number) => number): Measure =>
  perCluster(({ waits }, { now }) =>
    [...Map.groupBy(waits, ({ reason }) => reason.code)].map(([reason, all]) => [
      { reason },
      measure(
        all.map(({ since }) => since ?? now),
        now,
      ),
    ]),
  )

const certificates: Measure = ({ context: { state, keys } }) => {
  const byUse = Map.groupBy(
    certificatesView(state, keys.tlsCertificate),
    ({ cluster, use }) => `${use} ${cluster ?? ''}`,
  )
  return [...byUse.values()].flatMap(([first]) =>
    first === undefined
      ? []
      : withLabels({ cluster: first.cluster ?? '', use: first.use }, scaled(first.endsAt, 1e-3)),
  )
}

const roundTrips = perCluster(({ name }, source) => {
  const servers = new Set(serversOf(source, name).map((host) => host.name))
  return (source.context.state.networkChecks.get(name)?.paths ?? [])
    .filter(
      ({ from, to, secondFamily }) => servers.has(from) && servers.has(to) && secondFamily === undefined,
    )
    .flatMap(({ from, to, rttUs }) => withLabels({ from, to }, scaled(rttUs, 1e-6)))
})

const restorePointBytes = perCluster(({ name, restorePoint }, { context }) => {
  const row = context.state.clusters.get(name)
  return (
    row &&
    listRestoreCandidates(context, row).find(({ snapshot }) => snapshot.at === restorePoint)?.snapshot.bytes
  )
})

// No series of conditions, reboots or OS updates has a host label, so that large fleets stay cheap.

const VALUES = { True: 1, False: 0, Unknown: -1 } as const

const countEqual = (all: readonly Labels[]): readonly Sample[] =>
  [...Map.groupBy(all, (labels) => Object.values(labels).join(' ')).values()].map((same) => [
    same[0] ?? {},
    same.length,
  ])

const clusterConditionSamples = ({ row, cluster }: ClusterHealth): readonly Sample[] =>
  CLUSTER_CONDITIONS.map((condition) => [{ cluster: row.name, condition }, VALUES[cluster[condition].status]])

const hostConditionSamples = ({ row, hosts, isHealthy }: ClusterHealth): readonly Sample[] =>
  countEqual(
    (isHealthy ? [] : hosts).flatMap(({ verdicts }) =>
      Object.entries(verdicts).flatMap(([condition, { status }]) =>
        status === 'True' ? [] : [{ cluster: row.name, condition, status }],
      ),
    ),
  )

/** Counts what alerts. A host chooses its own reasons, so unknown ones share a label. */
const failingRootSamples = (
  context: Pick<Context, 'state' | 'wallTime'>,
  current: ClusterHealth,
): readonly Sample[] =>
  countEqual(
    conditionEntriesOf(context, current, isRootFault)
      .filter(({ mute }) => mute === undefined)
      .map(({ type, verdict: { reason, finding } }) => ({
        cluster: current.row.name,
        condition: type,
        reason: finding !== undefined || Object.hasOwn(CAUSES, reason) ? reason : 'Other',
      })),
  )

const pendingReboots: Measure = ({ live }) =>
  [...Map.groupBy(live.hosts, ({ cluster }) => cluster ?? '')].map(([cluster, hosts]) => [
    { cluster },
    hosts.filter(({ rebootPending }) => rebootPending).length,
  ])

const oldestUpdates: Measure = ({ context: { state } }) =>
  [...state.clusters.values()].flatMap(({ name, spec, resolved }): readonly Sample[] => {
    const times = memberHostsOf(state, resolved.roles)
      .map(({ facts }) => facts?.value.facts.osUpdates)
      .filter((status) => status?.isUnsupported !== true)
      .map((status) => status?.last?.at ?? 0)
    const isUsed = (spec.osUpdates?.install ?? 'none') !== 'none' || times.some((at) => at > 0)
    return isUsed && times.length > 0 ? [[{ cluster: name }, Math.min(...times) / 1000]] : []
  })

const perTask =
  (measure: (task: TaskStatus) => Values): Measure =>
  ({ context }) =>
    [...context.state.tasks].flatMap(([task, status]) => withLabels({ task }, measure(status)))

/** All Prometheus gauges, each with its help text and the function that measures it. */
export const GAUGES: Readonly<Record<string, readonly [help: string, measure: Measure]>> = {
  drover_build_info: ['The version of the coordinator.', ({ live }) => [[{ version: live.version }, 1]]],
  drover_hosts: [
    'Hosts by state: connected, failed (k3s has stopped), silent, down, pending. Free hosts have no cluster.',
    (source) =>
      [...Map.groupBy(source.live.hosts, ({ cluster }) => cluster ?? '')].flatMap(([cluster, hosts]) =>
        withLabels(
          { cluster },
          countByLabel(
            'state',
            HOST_STATES,
            hosts.map((host) => stateOf(host, source)),
          ),
        ),
      ),
  ],
  drover_cluster_healthy: [
    '1 if all conditions of the cluster and its hosts are True.',
    ({ conditions }) => conditions.map(({ row, isHealthy }) => [{ cluster: row.name }, Number(isHealthy)]),
  ],
  drover_cluster_condition: [
    'Each condition of a cluster: 1 for True, 0 for False, -1 for Unknown.',
    ({ conditions }) => conditions.flatMap(clusterConditionSamples),
  ],
  drover_host_condition_hosts: [
    "How many of a cluster's hosts have a condition with the status False or Unknown. Absent if none has.",
    ({ conditions }) => conditions.flatMap(hostConditionSamples),
  ],
  drover_cluster_faults: [
    'Conditions that are False, by reason, without effects of other faults and without muted ones.',
    ({ context, conditions }) => conditions.flatMap((current) => failingRootSamples(context, current)),
  ],
  drover_cluster_voters: ['Servers that are etcd voters; 1 on SQLite.', perCluster(({ votes }) => votes.of)],
  drover_cluster_voters_up: ['Healthy etcd voters.', perCluster(({ votes }) => votes.up)],
  drover_cluster_spare_servers: [
    'How many more servers the cluster can lose; below 0, it accepts no writes or all servers are unreachable.',
    perCluster(clusterFaultTolerance),
  ],
  drover_cluster_findings: [
    'Findings in drover status, by level: fatal, asks, note.',
    perCluster(({ findings }) =>
      countByLabel(
        'level',
        ['fatal', 'asks', 'note'],
        findings.map(({ level }) => level),
      ),
    ),
  ],
  drover_run_state: [
    "1 for the state of the cluster's open run: running, waiting, asking, failed, paused.",
    perCluster(({ run }) =>
      countByLabel(
        'state',
        ['running', 'waiting', 'asking', 'failed', 'paused'],
        run === null ? [] : [run.state],
      ),
    ),
  ],
  drover_run_steps_planned: ["Total steps of the cluster's open run.", perCluster(({ run }) => run?.planned)],
  drover_run_steps_done: ["Completed steps of the cluster's open run.", perCluster(({ run }) => run?.done)],
  drover_waits: ['What Drover is waiting for, by reason.', waitsBy((since) => since.length)],
  drover_wait_age_seconds: [
    'Age of the oldest wait.',
    waitsBy((since, now) => (now - Math.min(...since)) / 1000),
  ],
  drover_restore_point_timestamp_seconds: [
    'When the snapshot was taken that drover restore CLUSTER --latest would choose; 0: there is none. Absent without a schedule.',
    perCluster(({ restorePoint, snapshotDueAt }) => scaled(restorePoint ?? (snapshotDueAt && 0), 1e-3)),
  ],
  drover_restore_point_size_bytes: [
    'The size of the snapshot that drover restore CLUSTER --latest would choose.',
    restorePointBytes,
  ],
  drover_backup_timestamp_seconds: [
    'When the newest intact backup on the coordinator was taken; 0: there is none. Absent without a backup or a schedule.',
    perCluster(({ backupAt, snapshotDueAt }) => scaled(backupAt ?? (snapshotDueAt && 0), 1e-3)),
  ],
  ...BACKUP_GAUGES,
  ...VOLUME_GAUGES,
  drover_hosts_reboot_pending: [
    'Hosts that report a pending reboot. Free hosts have no cluster.',
    pendingReboots,
  ],
  drover_os_update_timestamp_seconds: [
    "The oldest of the last OS updates of a cluster's hosts; 0: a host has had none. Absent if the cluster doesn't use them.",
    oldestUpdates,
  ],
  drover_certificate_expiry_timestamp_seconds: [
    'When the first certificate of each use expires: k3s, api, ca, coordinator.',
    certificates,
  ],
  drover_etcd_file_size_bytes: [
    "The size of etcd's file on a server.",
    perServer(({ facts }) => scaled(facts?.value.facts.etcd?.space?.diskMb, MB)),
  ],
  drover_etcd_quota_bytes: [
    'The size quota of etcd on a server.',
    perServer(({ facts }) => scaled(facts?.value.facts.etcd?.space?.quotaMb, MB)),
  ],
  drover_server_disk_free_bytes: [
    "Free space on the disk of a server's k3s data.",
    perServer(({ inventory }) => scaled(inventory.sections.state?.data.freeMb, MB)),
  ],
  drover_server_fsync_p99_seconds: [
    "How long a write to a server's k3s data disk takes, as its Drover agent last measured.",
    perServer(({ inventory }) => scaled(inventory.sections.state?.data.fsyncP99Us, 1e-6)),
  ],
  drover_server_round_trip_seconds: [
    'The round trip between two servers at the last check of the network.',
    roundTrips,
  ],
  drover_task_last_run_timestamp_seconds: [
    'When a background task last ran.',
    perTask(({ lastRun }) => scaled(lastRun?.at, 1e-3)),
  ],
  drover_task_last_run_duration_seconds: [
    "The duration of a background task's last run.",
    perTask(({ lastRun }) => scaled(lastRun?.durationMs, 1e-3)),
  ],
  drover_task_last_error_timestamp_seconds: [
    "When a background task last failed; 0: not since the coordinator's start.",
    perTask(({ lastError }) => scaled(lastError?.at ?? 0, 1e-3)),
  ],
  drover_task_failing: [
    "For how many clusters a background task is failing now; 1 or 0 for a task that doesn't run per cluster.",
    perTask(({ failures }) => failures.size),
  ],
  drover_receiver_failing: [
    "1 if the last alert to a notification channel wasn't delivered.",
    ({ channels }) => channels.map(({ name, failure }) => [{ receiver: name }, failure === null ? 0 : 1]),
  ],
}
