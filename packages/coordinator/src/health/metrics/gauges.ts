import { CLUSTER_CONDITIONS, type HostOverview } from '@drover/protocol'
import { CAUSES } from '@drover/protocol/health'
import { hasK3sFailed, isHostDown, isHostUnreachable, clusterFaultTolerance } from '@drover/protocol/summary'
import { BACKUP_GAUGES } from './backup-gauges.ts'
import { isRootFault } from '../../core/health/verdict.ts'
import { conditionEntriesOf } from '../conditions/responses.ts'
import { listRestoreCandidates } from '../../backups/snapshots/restore-candidates.ts'
import { clusterCertificates, coordinatorCertificate } from '../status/certificates.ts'
import type { HostRow } from '../../store/hosts.ts'
import type { TaskStatus } from '../../fleet/state/tasks.ts'
import { memberHostsOf, serverHostsOf } from '../../fleet/state/queries.ts'
import {
  type Gauges,
  type Labels,
  type Measure,
  type MeasuredCluster,
  ofCoordinator,
  perCluster,
  perOwner,
  type Sample,
  type Source,
  type Values,
  withLabels,
} from './measure.ts'
import { VOLUME_GAUGES } from './volume-gauges.ts'
import { networkChecksOf } from '../../hosts/queries/network-checks.ts'
import { laggingBoxesOf } from '../findings/templates.ts'
import { needsPerson } from '../../core/templates/conditions.ts'

const MB = 1_048_576
const scaleOrNull = (value: number | null | undefined, by: number): number | null =>
  typeof value === 'number' ? value * by : null

const perEntry = (measure: (entry: MeasuredCluster['entry']) => Values): Measure =>
  perCluster(({ entry }) => measure(entry))

const perServer = (measure: (host: HostRow) => Values): Measure =>
  perCluster(({ row }, source) =>
    serverHostsOf(source.context.state, row.resolved.roles).flatMap((host) =>
      withLabels({ host: host.name }, measure(host)),
    ),
  )

/**
 * Counts the occurrences of each label value. Values with a count of zero are included, so that alerts never
 * miss a series.
 */
const countByLabel = (label: string, all: readonly string[], found: readonly string[]): readonly Sample[] =>
  all.map((value) => [{ [label]: value }, found.filter((one) => one === value).length])

const HOST_STATES = ['connected', 'failed', 'silent', 'down', 'pending'] as const

const stateOf = (host: HostOverview, { overview, now }: Source): (typeof HOST_STATES)[number] => {
  if (host.state === 'pending') return 'pending'
  if (isHostUnreachable(host, overview, now)) return isHostDown(host) ? 'down' : 'silent'
  return hasK3sFailed(host) ? 'failed' : 'connected'
}

const waitsBy = (measure: (since: readonly number[]) => Sample[1]): Measure =>
  perCluster(({ entry: { waits } }, { now }) =>
    [...Map.groupBy(waits, ({ reason }) => reason.code)].map(([reason, all]) => [
      { reason },
      measure(all.map(({ since }) => since ?? now)),
    ]),
  )

const certificates = perOwner(({ context: { state, keys }, cluster }) => {
  const all = cluster
    ? clusterCertificates(state, cluster.row)
    : [coordinatorCertificate(keys.tlsCertificate)]
  return [...Map.groupBy(all, ({ use }) => use)].flatMap(([use, same]): Sample[] => {
    const times = same.flatMap(({ endsAt }) => endsAt ?? [])
    return times.length === 0 ? [] : [[{ use }, Math.min(...times) * 1e-3]]
  })
})

const roundTrips = perCluster(({ row }, source) => {
  const servers = new Set(serverHostsOf(source.context.state, row.resolved.roles).map((host) => host.name))
  return (networkChecksOf(source.context.state).get(row.name)?.paths ?? [])
    .filter(
      ({ from, to, secondFamily }) => servers.has(from) && servers.has(to) && secondFamily === undefined,
    )
    .flatMap(({ from, to, rttUs }) => withLabels({ from, to }, scaleOrNull(rttUs, 1e-6)))
})

const laggingBoxes = ofCoordinator(({ context: { state } }) =>
  [...laggingBoxesOf(state)].flatMap(([template, { boxes }]) =>
    boxes.map((box): Sample => [{ template, host: box.host, condition: box.type }, Number(needsPerson(box))]),
  ),
)

const restorePointBytes = perCluster(
  ({ row, entry }, { context }) =>
    listRestoreCandidates(context, row).find(({ snapshot }) => snapshot.at === entry.restorePoint)?.snapshot
      .bytes,
)

// No series of conditions, reboots or OS updates has a host label, so that large fleets stay cheap.

const VALUES = { True: 1, False: 0, Unknown: -1 } as const

const countEqual = (all: readonly Labels[]): readonly Sample[] =>
  [...Map.groupBy(all, (labels) => Object.values(labels).join(' ')).values()].map((same) => [
    same[0] ?? {},
    same.length,
  ])

const clusterConditions = perCluster(({ cluster }) =>
  CLUSTER_CONDITIONS.map((condition) => [{ condition }, VALUES[cluster[condition].status]]),
)

const hostConditions = perCluster(({ hosts, isHealthy }) =>
  countEqual(
    (isHealthy ? [] : hosts).flatMap(({ verdicts }) =>
      Object.entries(verdicts).flatMap(([condition, { status }]) =>
        status === 'True' ? [] : [{ condition, status }],
      ),
    ),
  ),
)

/**
 * Counts the root-cause faults that aren't muted. A host can report any reason, so unknown reasons share the
 * label `Other`.
 */
const failingRoots = perCluster((cluster, { context }) =>
  countEqual(
    conditionEntriesOf(context, cluster, isRootFault)
      .filter(({ mute }) => mute === undefined)
      .map(({ type, verdict: { reason, finding } }) => ({
        condition: type,
        reason: finding !== undefined || Object.hasOwn(CAUSES, reason) ? reason : 'Other',
      })),
  ),
)

const perHosts = (measure: (source: Source) => Values): Measure =>
  perOwner((source) => (source.hosts.length === 0 ? null : measure(source)))

const oldestUpdate = perCluster(({ row: { spec, resolved } }, { context: { state } }) => {
  const times = memberHostsOf(state, resolved.roles)
    .map(({ facts }) => facts?.value.facts.osUpdates)
    .filter((status) => status?.isUnsupported !== true)
    .map((status) => status?.last?.at ?? 0)
  const isUsed = (spec.osUpdates?.install ?? 'none') !== 'none' || times.some((at) => at > 0)
  return isUsed && times.length > 0 ? Math.min(...times) / 1000 : null
})

const perTask = (measure: (task: TaskStatus) => Values): Measure =>
  ofCoordinator(({ context }) =>
    [...context.state.tasks].flatMap(([task, status]) => withLabels({ task }, measure(status))),
  )

/** All Prometheus gauges, each with its help text and the function that measures it. */
export const GAUGES: Gauges = {
  drover_build_info: [
    'The version of the coordinator.',
    ofCoordinator(({ overview }) => [[{ version: overview.version }, 1]]),
  ],
  drover_hosts: [
    'Hosts by state: connected, failed (k3s has stopped), silent, down, pending. Free hosts have no cluster.',
    perHosts((source) =>
      countByLabel(
        'state',
        HOST_STATES,
        source.hosts.map((host) => stateOf(host, source)),
      ),
    ),
  ],
  drover_cluster_healthy: [
    '1 if all conditions of the cluster and its hosts are True.',
    perCluster(({ isHealthy }) => Number(isHealthy)),
  ],
  drover_cluster_condition: [
    'Each condition of a cluster: 1 for True, 0 for False, -1 for Unknown.',
    clusterConditions,
  ],
  drover_host_condition_hosts: [
    "How many of a cluster's hosts have a condition with the status False or Unknown. Absent if none has.",
    hostConditions,
  ],
  drover_cluster_faults: [
    'Conditions that are False, by reason, without effects of other faults and without muted ones.',
    failingRoots,
  ],
  drover_cluster_voters: ['Servers that are etcd voters; 1 on SQLite.', perEntry(({ votes }) => votes.of)],
  drover_cluster_voters_up: ['Healthy etcd voters.', perEntry(({ votes }) => votes.up)],
  drover_cluster_spare_servers: [
    'How many more servers the cluster can lose; below 0, it accepts no writes or all servers are unreachable.',
    perEntry(clusterFaultTolerance),
  ],
  drover_cluster_findings: [
    'Findings in drover status, by level: fatal, asks, note.',
    perEntry(({ findings }) =>
      countByLabel(
        'level',
        ['fatal', 'asks', 'note'],
        findings.map(({ level }) => level),
      ),
    ),
  ],
  drover_run_state: [
    "1 for the state of the cluster's open run: running, waiting, asking, failed, paused.",
    perEntry(({ run }) =>
      countByLabel(
        'state',
        ['running', 'waiting', 'asking', 'failed', 'paused'],
        run === null ? [] : [run.state],
      ),
    ),
  ],
  drover_run_steps_planned: ["Total steps of the cluster's open run.", perEntry(({ run }) => run?.planned)],
  drover_run_steps_done: ["Completed steps of the cluster's open run.", perEntry(({ run }) => run?.done)],
  drover_waits: ['What Drover is waiting for, by reason.', waitsBy((since) => since.length)],
  drover_wait_age_seconds: [
    'Age of the oldest wait.',
    waitsBy((since) => (now) => (now - Math.min(...since)) / 1000),
  ],
  drover_restore_point_timestamp_seconds: [
    'When the snapshot was taken that drover restore CLUSTER --latest would choose; 0: there is none. Absent without a schedule.',
    perEntry(({ restorePoint, snapshotDueAt }) => scaleOrNull(restorePoint ?? (snapshotDueAt && 0), 1e-3)),
  ],
  drover_restore_point_size_bytes: [
    'The size of the snapshot that drover restore CLUSTER --latest would choose.',
    restorePointBytes,
  ],
  drover_backup_timestamp_seconds: [
    'When the newest intact backup on the coordinator was taken; 0: there is none. Absent without a backup or a schedule.',
    perEntry(({ backupAt, snapshotDueAt }) => scaleOrNull(backupAt ?? (snapshotDueAt && 0), 1e-3)),
  ],
  ...BACKUP_GAUGES,
  ...VOLUME_GAUGES,
  drover_hosts_reboot_pending: [
    'Hosts that report a pending reboot. Free hosts have no cluster.',
    perHosts(({ hosts }) => hosts.filter(({ rebootPending }) => rebootPending).length),
  ],
  drover_os_update_timestamp_seconds: [
    "The oldest of the last OS updates of a cluster's hosts; 0: a host has had none. Absent if the cluster doesn't use them.",
    oldestUpdate,
  ],
  drover_certificate_expiry_timestamp_seconds: [
    'When the first certificate of each use expires: k3s, api, ca, coordinator.',
    certificates,
  ],
  drover_etcd_file_size_bytes: [
    "The size of etcd's file on a server.",
    perServer(({ facts }) => scaleOrNull(facts?.value.facts.etcd?.space?.diskMb, MB)),
  ],
  drover_etcd_quota_bytes: [
    'The size quota of etcd on a server.',
    perServer(({ facts }) => scaleOrNull(facts?.value.facts.etcd?.space?.quotaMb, MB)),
  ],
  drover_server_disk_free_bytes: [
    "Free space on the disk of a server's k3s data.",
    perServer(({ inventory }) => scaleOrNull(inventory.sections.state?.data.freeMb, MB)),
  ],
  drover_server_fsync_p99_seconds: [
    "How long a write to a server's k3s data disk takes, as its Drover agent last measured.",
    perServer(({ inventory }) => scaleOrNull(inventory.sections.state?.data.fsyncP99Us, 1e-6)),
  ],
  drover_server_round_trip_seconds: [
    'The round trip between two servers at the last check of the network.',
    roundTrips,
  ],
  drover_template_box_needs_attention: [
    'For each box that has no cluster or is behind its template: 1 if it needs a person, and otherwise 0.',
    laggingBoxes,
  ],
  drover_task_last_run_timestamp_seconds: [
    'When a background task last ran.',
    perTask(({ lastRun }) => scaleOrNull(lastRun?.at, 1e-3)),
  ],
  drover_task_last_run_duration_seconds: [
    "The duration of a background task's last run.",
    perTask(({ lastRun }) => scaleOrNull(lastRun?.durationMs, 1e-3)),
  ],
  drover_task_last_error_timestamp_seconds: [
    "When a background task last failed; 0: not since the coordinator's start.",
    perTask(({ lastError }) => scaleOrNull(lastError?.at ?? 0, 1e-3)),
  ],
  drover_task_failing: [
    "For how many clusters a background task is failing now; 1 or 0 for a task that doesn't run per cluster.",
    perTask(({ failures }) => failures.size),
  ],
  drover_receiver_failing: [
    "1 if the last alert to a notification channel wasn't delivered.",
    ofCoordinator(({ channels }) =>
      channels.map(({ name, failure }) => [{ receiver: name }, failure === null ? 0 : 1]),
    ),
  ],
}
