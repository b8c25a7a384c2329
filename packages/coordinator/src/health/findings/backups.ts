import { type Finding, createMessage, type Time, type HostId } from '@drover/protocol'
import { pluralize, formatDuration, formatUtcDate } from '@drover/protocol/summary'
import { finding } from '../../core/planner/finding.ts'
import { notice, warning } from './levels.ts'
import { serverIdsOf } from '../../backups/snapshots/restore-candidates.ts'
import { isSnapshotFutureDated } from '../../core/backups/retention.ts'
import type { UploadRefusal } from '../../core/health/input.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { backupsOfCluster, newestBackupAt } from '../../backups/catalog/cluster-backups.ts'
import { hostNameOf } from '../../fleet/state/host-name.ts'
import { reportedSnapshotsOf } from '../../backups/snapshots/reported-snapshots.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { memberHostsOf } from '../../fleet/state/queries.ts'
import { goodSnapshotsOf, nextSnapshotAfter } from './snapshots.ts'
import { uploadErrorsOf, uploadRefusalsOf } from '../../hosts/orders/snapshot-uploads.ts'
import { MAX_CLOCK_OFFSET_MS } from '../../core/health/host-verdicts.ts'
import { latenessOf } from '../../fleet/state/absences.ts'
import { BACKUP_NOUNS, countExpiringBackups } from '../../backups/retention/expiring-backups.ts'
import { BACKUP_KINDS } from '../../core/volumes/spec-changes.ts'

/**
 * How long a backup may be overdue before it is reported. This allows for an upload's first retries, and for
 * a plan execution that delays uploads.
 */
const UPLOAD_GRACE_MS = 3_600_000

/**
 * Returns when a backup became due, or null if none is due. That is the time of the first good snapshot after
 * the newest backup. Since that snapshot may have been pruned, the first scheduled snapshot time after the
 * backup is used if it is earlier.
 */
const backupDueSince = (state: FleetState, cluster: ClusterRow, now: Time): Time | null => {
  const newest = newestBackupAt(state, cluster, now) ?? cluster.createdAt
  const intact = backupsOfCluster(state, cluster).filter(({ damage }) => damage === undefined)
  const copied = new Set(intact.map(({ snapshot }) => snapshot.name))
  const pending = goodSnapshotsOf(state, cluster, now)
    .filter(({ host, snapshot }) => !uploadRefusalsOf(state).has(host) && !copied.has(snapshot.name))
    .map(({ snapshot }) => snapshot.at)
    .filter((at) => at > newest)
  if (pending.length === 0) return null
  return Math.min(...pending, nextSnapshotAfter(cluster.spec, newest) ?? Infinity)
}

const findLateBackup = (state: FleetState, cluster: ClusterRow, now: Time): readonly Finding[] => {
  const due = backupDueSince(state, cluster, now)
  if (due === null || latenessOf(state, cluster, { dueAt: due, now }) < UPLOAD_GRACE_MS) return []
  const newest = newestBackupAt(state, cluster, now)
  const reason = uploadErrorsOf(state).get(cluster.name) ?? 'no upload has finished'
  const args = { cluster: cluster.name, reason }
  return newest === null
    ? [warning('finding.backup-missing', args)]
    : [warning('finding.backup-late', { ...args, age: formatDuration(now - newest) })]
}

/** A damaged backup needs attention unless a newer one is intact. */
const findDamagedBackups = (state: FleetState, cluster: ClusterRow, now: Time): readonly Finding[] =>
  backupsOfCluster(state, cluster).flatMap(({ snapshot, damage }) => {
    if (damage === undefined) return []
    const message = createMessage('finding.backup-damaged', {
      cluster: cluster.name,
      snapshot: snapshot.name,
      reason: damage,
    })
    return [finding(snapshot.at < (newestBackupAt(state, cluster, now) ?? 0) ? 'note' : 'asks', message)]
  })

/** Once the clock is right again, such snapshots need no alert, because a restore prefers any other. */
const hasRightClock = ({ live }: FleetState, host: HostId): boolean =>
  Math.abs(live.get(host)?.clockOffsetMs ?? Infinity) < MAX_CLOCK_OFFSET_MS

const findFutureSnapshots = (state: FleetState, cluster: ClusterRow, now: Time): readonly Finding[] => {
  const future = reportedSnapshotsOf(state, cluster).filter(
    ({ snapshot }) => snapshot.cluster === cluster.name && isSnapshotFutureDated(snapshot, now),
  )
  return [...Map.groupBy(future, ({ host }) => host)].map(([host, snapshots]) =>
    finding(
      hasRightClock(state, host) ? 'note' : 'asks',
      createMessage('finding.snapshot-future', {
        cluster: cluster.name,
        server: hostNameOf(state, host),
        snapshots: pluralize(snapshots.length, 'snapshot'),
        ahead: formatDuration(Math.max(...snapshots.map(({ snapshot }) => snapshot.at)) - now),
      }),
      [host],
    ),
  )
}

/** Finds problems with a cluster's backups: overdue, damaged, or dated in the future. */
export const findBackupProblems = (state: FleetState, cluster: ClusterRow, now: Time): readonly Finding[] => [
  ...findLateBackup(state, cluster, now),
  ...findDamagedBackups(state, cluster, now),
  ...findFutureSnapshots(state, cluster, now),
]

/** Reports each server of a cluster that refuses to upload its snapshots to the coordinator. */
export const findRefusedBackupUploads = (state: FleetState, { resolved: { roles } }: ClusterRow): Finding[] =>
  memberHostsOf(state, roles).flatMap(({ id, name }) => {
    const refusal = uploadRefusalsOf(state).get(id)
    if (refusal === undefined || roles[id] !== 'server') return []
    return [notice('finding.copies-refused', { host: name, message: refusal.message }, [id])]
  })

/** Returns the refusal if every server refuses uploads and the newest backup is missing or overdue. */
export const blockingUploadRefusal = (
  state: FleetState,
  cluster: ClusterRow,
  now: Time,
): UploadRefusal | null => {
  const servers = serverIdsOf(cluster)
  const refusals = servers.flatMap((id) => uploadRefusalsOf(state).get(id) ?? [])
  const [first] = refusals
  if (first === undefined || refusals.length < servers.length) return null
  const newest = newestBackupAt(state, cluster, now)
  if (newest !== null && now - (nextSnapshotAfter(cluster.spec, newest) ?? Infinity) < UPLOAD_GRACE_MS)
    return null
  return { hosts: servers.map((id) => hostNameOf(state, id)), message: first.message }
}

/** Says how many backups stay only for their grace period, and until when. */
export const findExpiringBackups = (state: FleetState, cluster: ClusterRow, now: Time): readonly Finding[] =>
  BACKUP_KINDS.flatMap((kind) => {
    const grace = state.gracePeriods.get(cluster.uid)?.[kind] ?? null
    const count = grace === null ? 0 : countExpiringBackups(state, cluster, { kind, spec: cluster.spec, now })
    if (grace === null || count === 0) return []
    const args = { cluster: cluster.name, count: pluralize(count, BACKUP_NOUNS[kind]) }
    if (grace.earlierCounts !== null) return [notice('finding.backups-expiring.unapplied', args)]
    const day = formatUtcDate(grace.countedAt + grace.remainingMs)
    return [notice('finding.backups-expiring', { ...args, day })]
  })
