import { isRetryDue } from '../../core/backups/backoff.ts'
import { volumeSettingsOf } from '../../core/backups/volume-policy.ts'
import type { Context } from '../../fleet/context.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { workingRunOf } from '../../fleet/state/run-progress.ts'
import { isDbRestoreUnconfirmed } from '../../fleet/state/recovery.ts'
import { wakeTask } from '../../fleet/state/tasks.ts'
import { isRecoveringVolumes } from '../../fleet/state/volume-copies.ts'
import { type VolumeStatus, volumeStatusesOf } from '../../fleet/state/volume-status.ts'
import { VOLUMES_TASK, volumesOf } from '../../fleet/state/volumes.ts'
import type { Task } from '../../fleet/task.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { backUpClaim, startWorkloads } from './back-up-claim.ts'
import { openRepository, repositoryOf } from './open-repository.ts'
import { expiredBackupsOf, isPruneDue, pruneRepository, repositoryOrdersOf } from './prune-repository.ts'
import { readClaims } from './read-claims.ts'
import { forgetBackups } from './records.ts'
import { type Repository, requireSpace, scrubRepository } from './repository-files.ts'
import type { VolumeJob } from './run-step.ts'
import { startHostSyncs } from './sync-copies.ts'

const MINUTE_MS = 60_000
/** Each reading is a process on a server, and on every host with a volume. */
const READ_EVERY_MS = {
  idle: 10 * MINUTE_MS,
  withStops: 2 * MINUTE_MS,
  failing: MINUTE_MS / 4,
  beforeBackup: MINUTE_MS,
}
/** Limits the load on the coordinator. */
const MAX_BACKUPS = 4

type Work = (() => Promise<unknown>) | null

const isChanging = (state: FleetState, { name }: ClusterRow): boolean => workingRunOf(state, name) !== null

const hasOpenBackup = (state: FleetState, { name }: ClusterRow): boolean =>
  state.orders
    .where('cluster', name)
    .some(({ kind, endedAt }) => endedAt === null && /^(?:volume\.backup|workload\.)/.test(kind))

/** Returns the claim to back up next: a requested one, or else the longest overdue. */
const nextClaimOf = ({ context: { state, now }, cluster }: VolumeJob): VolumeStatus | undefined => {
  const { requested, failures, startFailure } = volumesOf(state, cluster)
  const all = volumeStatusesOf(state, cluster, now())
  for (const name of [...requested, ...failures.keys()])
    if (all.every((one) => one.name !== name || (one.dueAt === null && one.state !== 'lost'))) {
      requested.delete(name)
      failures.delete(name)
    }
  const isDue = ({ name, mode, dueAt }: VolumeStatus): boolean =>
    dueAt !== null &&
    (mode !== 'stop' || startFailure === undefined) &&
    (dueAt <= now() || failures.has(name)) &&
    isRetryDue('coordinator', failures.get(name), now())
  const due = isDbRestoreUnconfirmed(state)
    ? []
    : all.filter(isDue).toSorted((a, b) => (a.dueAt ?? 0) - (b.dueAt ?? 0))
  return all.find(({ name }) => requested.has(name)) ?? due[0]
}

const readPeriodOf = ({ context, cluster }: VolumeJob): number => {
  const { read, startFailure } = volumesOf(context.state, cluster)
  if (read?.error !== null || startFailure !== undefined) return READ_EVERY_MS.failing
  const hasStops = volumeSettingsOf(cluster.spec)?.claims?.some(({ mode }) => mode === 'stop') === true
  return hasStops ? READ_EVERY_MS.withStops : READ_EVERY_MS.idle
}

/** After a failure, the next attempt follows the next reading of the claims. */
const isStartDue = ({ context: { state }, cluster }: VolumeJob): boolean => {
  const { hasStoppedWorkloads, read, startFailure } = volumesOf(state, cluster)
  if (!hasStoppedWorkloads || read?.error !== null || hasOpenBackup(state, cluster)) return false
  return (startFailure?.at ?? -Infinity) < read.at
}

/** Reads the claims periodically and after each run, and starts any workload that a backup has left stopped. */
const claimWork = (job: VolumeJob): Work => {
  const { context, cluster } = job
  const volumes = volumesOf(context.state, cluster)
  const since = Math.max(
    context.now() - readPeriodOf(job),
    context.state.runs.get(cluster.name)?.endedAt ?? 0,
  )
  if ((volumes.read?.at ?? -Infinity) < since) return () => readClaims(context, cluster)
  return isStartDue(job) ? () => startWorkloads(job) : null
}

/** Returns what must end before the cluster's next backup can begin, or null. */
export const backupHoldOf = ({ state, now }: Context, cluster: ClusterRow): string | null => {
  if (isChanging(state, cluster)) return "the cluster's run has ended"
  if (isRecoveringVolumes(state, cluster, now())) return 'the earlier backups are fetched from their copies'
  if (hasOpenBackup(state, cluster)) return 'an earlier backup has ended'
  const running = [...state.volumes.values()].filter(({ active }) => active !== null).length
  return running >= MAX_BACKUPS ? 'a backup of another cluster has ended' : null
}

const backupWork = (job: VolumeJob): Work => {
  const { context, cluster } = job
  const { state, now } = context
  const [{ read }, next] = [volumesOf(state, cluster), nextClaimOf(job)]
  if (next === undefined || read?.error !== null || backupHoldOf(context, cluster) !== null) return null
  return now() - read.at > READ_EVERY_MS.beforeBackup
    ? () => readClaims(context, cluster)
    : () => backUpClaim(job, next)
}

const repositoryWork = (job: VolumeJob, repository: Repository): Work => {
  const [{ context, cluster, signal }, { volumes }] = [job, repository]
  const { state } = context
  const hasMetDamage = repositoryOrdersOf(state, cluster, repository.name).some(
    ({ state: order }) =>
      order.kind === 'failed' && order.code === 'volume.damaged' && order.at > volumes.scrubbedAt,
  )
  if (hasMetDamage)
    return () => {
      volumes.scrubbedAt = context.now()
      return scrubRepository(repository, signal)
    }
  if (isDbRestoreUnconfirmed(state) || isChanging(state, cluster)) return null
  const expired = expiredBackupsOf(job, repository)
  if (expired.length > 0) return () => forgetBackups(repository, expired)
  const isAnyPruning = [...state.volumes.values()].some(({ isPruning }) => isPruning)
  return !isAnyPruning && isPruneDue(job, repository) ? () => pruneRepository(job, repository) : null
}

const nextWork = (job: VolumeJob, repository: Repository | null): Work => {
  if (repository?.volumes.backups === null) return () => openRepository(job.context, repository)
  // Pruning may be what makes room for the next backup.
  return claimWork(job) ?? (repository && repositoryWork(job, repository)) ?? backupWork(job)
}

/** A cluster does one piece of work at a time. It runs on after the task has returned, so none delays another. */
export const createVolumeTask = (): Task => {
  const busy = new Set<string>()
  /** The error that a cluster's last work has thrown, until the task reports it. */
  const errors = new Map<string, unknown>()
  const perCluster = async (context: Context, cluster: ClusterRow, signal: AbortSignal): Promise<void> => {
    const [job, { uid }, repository] = [
      { context, cluster, signal },
      cluster,
      repositoryOf(context, cluster.uid),
    ]
    const error = errors.get(uid)
    if (errors.delete(uid)) throw error
    if (repository !== null && repository.volumes.backups !== null) {
      await requireSpace(context, repository, 0).catch(() => undefined)
      startHostSyncs(job, repository)
    }
    const work = busy.has(uid) ? null : nextWork(job, repository)
    if (work === null) return
    busy.add(uid)
    void work()
      .catch((thrown: unknown) => errors.set(uid, thrown))
      .finally(() => {
        busy.delete(uid)
        wakeTask(context.state, VOLUMES_TASK)
      })
  }
  return {
    name: VOLUMES_TASK,
    summary: 'Backs up the volumes that are due, copies their backups to hosts, and prunes them',
    everyMs: 5_000,
    atStart: true,
    heldWhenSuperseded: true,
    isDue: ({ state }, { spec, uid }) =>
      volumeSettingsOf(spec) !== null || (state.volumes.get(uid)?.repository ?? null) !== null,
    perCluster,
  }
}
