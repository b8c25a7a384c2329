import { errorMessageOf, type HostId, MINUTE_MS, type Time } from '@drover/protocol'
import { countFailure } from '../../core/backups/backoff.ts'
import { volumeRestoreRequestOf } from '../../core/planner/restore/restore-volumes.ts'
import { keepsWorkloadsStopped } from '../../core/run/activity.ts'
import { decideVolumeWork, type VolumeWork } from '../../core/volumes/decide-work.ts'
import { volumeSettingsOf } from '../../core/volumes/policy.ts'
import type { Context } from '../../fleet/context.ts'
import { confirmActive } from '../../fleet/leadership/epochs.ts'
import { clusterActivityOf, mayGoAhead } from '../../fleet/state/activity.ts'
import { approvedRequestsOf, isOffline } from '../../fleet/state/queries.ts'
import { type VolumeStatus, volumeStatusesOf } from '../volumes/volume-status.ts'
import {
  queueWork,
  type VolumeBackup,
  VOLUMES_TASK,
  volumesOf,
  type WorkKind,
} from '../volumes/volume-state.ts'
import { wakeTask } from '../../fleet/state/tasks.ts'
import type { Task } from '../../fleet/task.ts'
import { abandonOrder } from '../../hosts/orders/expire-orders.ts'
import { isApiReady, serversOf } from '../../hosts/queries/inspect-cluster.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { evacuationWork, unfinishedEvacuationOf } from '../evacuation/check-hosts.ts'
import { recoveryWork } from '../recovery/advance-recovery.ts'
import { backUpSet, startWorkloads } from '../volumes/back-up-set.ts'
import { checkRepository, repairRepository } from '../volumes/check-repository.ts'
import { limitMovePause } from '../volumes/limit-move.ts'
import { endFetch, openRepository, repositoryOf } from '../volumes/open-repository.ts'
import { pruneRepository } from '../volumes/prune-repository.ts'
import { readClaims } from '../volumes/read-claims.ts'
import { forgetBackups } from '../volumes/records.ts'
import { type Repository, requireSpace, scrubRepository, trimDeleted } from '../volumes/repository-files.ts'
import { type VolumeJob, watchJob } from '../volumes/run-step.ts'
import { startHostSync } from '../volumes/sync-copies.ts'
import { fetchOf } from '../volumes/volume-copies.ts'
import {
  areAllSlotsTaken,
  openBackupOrdersOf,
  repositoryOrdersOf,
  volumeInputOf,
} from '../volumes/volume-input.ts'
import { enforceLimits, isStall } from '../volumes/watch-work.ts'

/** How often claims are read. Each read starts a process on a server and on every host with a volume. */
const READ_INTERVALS_MS = {
  idle: 10 * MINUTE_MS,
  withStops: 2 * MINUTE_MS,
  failing: MINUTE_MS / 4,
  afterHostChange: MINUTE_MS,
  beforeBackup: 2 * MINUTE_MS,
}

type Work = (() => Promise<unknown>) | null

/** A cluster without volume backups has its claims read too, so that a loss report can name them. */
const hasBackups = ({ context, cluster }: VolumeJob): boolean =>
  volumeSettingsOf(cluster.spec) !== null || volumesOf(context.state, cluster).repository !== null

const readPeriodOf = (job: VolumeJob): number => {
  const { context, cluster } = job
  const { read, startFailure } = volumesOf(context.state, cluster)
  if (read?.error !== null || startFailure !== undefined || moveHostsOf(job).length > 0)
    return hasBackups(job) ? READ_INTERVALS_MS.failing : READ_INTERVALS_MS.withStops
  const hasStops = volumeSettingsOf(cluster.spec)?.claims?.some(({ mode }) => mode === 'stop') === true
  return hasStops ? READ_INTERVALS_MS.withStops : READ_INTERVALS_MS.idle
}

const volumeRequestOf = ({ context: { state }, cluster }: VolumeJob) =>
  volumeRestoreRequestOf({ requests: approvedRequestsOf(state, cluster.name) })?.params ??
  unfinishedEvacuationOf(state, cluster.name)

/** Returns the hosts of the cluster's unfinished move of volumes. */
const moveHostsOf = (job: VolumeJob): readonly HostId[] => {
  const { volumes = [] } = volumeRequestOf(job) ?? {}
  return volumes.flatMap(({ host, from }) => (from === undefined ? [] : [host, from.host]))
}

const isMoving = (job: VolumeJob): boolean => {
  const { state } = job.context
  const hosts = moveHostsOf(job)
  const areOnline = hosts.every((id) => !isOffline(state, id))
  return hosts.length > 0 && keepsWorkloadsStopped(clusterActivityOf(state, job.cluster.name), areOnline)
}

/** After a failure, the next attempt follows the next reading of the claims. */
const isStartDue = ({ context: { state }, cluster }: VolumeJob): boolean => {
  const { hasStoppedWorkloads, read, startFailure } = volumesOf(state, cluster)
  if (!hasStoppedWorkloads || read?.error !== null || openBackupOrdersOf(state, cluster).length > 0)
    return false
  return (startFailure?.at ?? -Infinity) < read.at
}

/** Returns the time before which a reading of the claims is out of date. */
const staleTimeOf = (job: VolumeJob): Time => {
  const { state } = job.context
  const { name, resolved } = job.cluster
  const now = job.context.now()
  // If the clock was set back, these times may be in the future.
  const ifPast = (at: Time): Time => (at > now ? 0 : at)
  const hostChangedAt = (Object.keys(resolved.roles) as HostId[]).reduce(
    (latest, id) => Math.max(latest, ifPast(state.live.get(id)?.onlineAt ?? 0)),
    0,
  )
  return Math.max(
    now - readPeriodOf(job),
    ifPast(state.runs.get(name)?.endedAt ?? 0),
    Math.min(hostChangedAt, now - READ_INTERVALS_MS.afterHostChange),
  )
}

/**
 * Reads the claims periodically, after each run, and when a host has connected or disconnected. It also
 * starts any workload that a backup has left stopped.
 */
const claimWork = (job: VolumeJob): Work => {
  const { context, cluster } = job
  const volumes = volumesOf(context.state, cluster)
  // While a run installs or restarts k3s and no API is up, a reading would only start processes that fail.
  const isUnanswerable =
    !mayGoAhead(context.state, cluster.name, 'side-work') && !serversOf(context, cluster).some(isApiReady)
  if (isUnanswerable) return null
  if ((volumes.read?.at ?? -Infinity) < staleTimeOf(job)) return () => readClaims(context, cluster)
  return isStartDue(job) && !isMoving(job) ? () => startWorkloads(job) : null
}

/** Reads all files after a step has met damage. */
const scrubWork = (job: VolumeJob, repository: Repository): Work => {
  const { context, cluster } = job
  const { volumes } = repository
  const hasMetDamage = repositoryOrdersOf(context.state, cluster, repository.name).some(
    ({ state }) =>
      state.kind === 'failed' && state.code === 'volume.damaged' && state.at > volumes.scrubbedAt,
  )
  if (!hasMetDamage) return null
  return async () => {
    volumes.scrubbedAt = context.now()
    await watchJob(job, 'the search for damaged files', (watched) => scrubRepository(repository, watched))
    volumes.additions += 1
  }
}

/**
 * Ends a backup that the coordinator began before its restart, or whose move has stopped. Nothing would
 * record that backup or limit it, and its workload would stay stopped.
 */
const orphanWork = (job: VolumeJob): Work => {
  const { context, cluster } = job
  const orphan = context.state.orders
    .where('cluster', cluster.name)
    .find(({ kind, endedAt }) => kind === 'volume.backup' && endedAt === null)
  return orphan === undefined || (orphan.run !== null && isMoving(job))
    ? null
    : () => abandonOrder(context, orphan.id)
}

/** Returns the work that brings the state up to date, which comes before any decision. */
const nextReadJob = (job: VolumeJob, repository: Repository | null): Work => {
  if (repository?.volumes.backups === null) return () => openRepository(job.context, repository)
  const ofRun = recoveryWork(job) ?? evacuationWork(job)
  return orphanWork(job) ?? ofRun ?? claimWork(job) ?? (repository && scrubWork(job, repository))
}

type Maintenance = Exclude<VolumeWork<VolumeBackup>, { readonly kind: 'backup' }>

const MAINTENANCE = { check: checkRepository, repair: repairRepository, prune: pruneRepository } as const

/** Records a failure in the state instead of throwing it. */
const maintain = async (job: VolumeJob, repository: Repository, work: Maintenance): Promise<void> => {
  const { volumes } = repository
  volumes.isPruning = work.kind === 'prune' || work.kind === 'repair'
  try {
    await confirmActive(job.context)
    if (work.kind === 'expire') await forgetBackups(repository, work.backups)
    else
      await watchJob<unknown>(job, `restic ${work.kind} on the coordinator`, (watched) =>
        MAINTENANCE[work.kind](watched, repository),
      )
    if (volumes.maintenanceFailure?.kind === work.kind) volumes.maintenanceFailure = undefined
  } catch (error) {
    const attempts = countFailure(volumes.maintenanceFailure, job.context.now())
    volumes.maintenanceFailure = {
      ...attempts,
      message: errorMessageOf(error),
      kind: work.kind,
      isUrgent: isStall(error),
    }
  } finally {
    volumes.isPruning = false
  }
}

const carryOut = (
  job: VolumeJob,
  work: VolumeWork<VolumeBackup>,
  statuses: readonly VolumeStatus[],
): Work => {
  const { context, cluster } = job
  const repository = repositoryOf(context, cluster.uid)
  if (work.kind !== 'backup') return repository && (() => maintain(job, repository, work))
  const readAt = volumesOf(context.state, cluster).read?.at ?? 0
  if (context.now() - readAt > READ_INTERVALS_MS.beforeBackup) return () => readClaims(context, cluster)
  return () => backUpSet(job, work.claim, statuses)
}

/** Drops the requests and failures of claims that no longer get backups. */
const forgetUnscheduled = ({ context, cluster }: VolumeJob, statuses: readonly VolumeStatus[]): void => {
  const { requested, failures } = volumesOf(context.state, cluster)
  for (const name of [...requested, ...failures.keys()])
    if (statuses.every((one) => one.name !== name || (one.mode === null && one.state !== 'lost'))) {
      requested.delete(name)
      failures.delete(name)
    }
}

const endFinishedFetch = async (
  { context, cluster }: VolumeJob,
  repository: Repository | null,
): Promise<void> => {
  if (repository !== null && fetchOf(context.state, cluster, context.now())?.isOver === true)
    await endFetch(repository)
}

const startDecidedWork = (job: VolumeJob, start: (kind: WorkKind, work: Work) => void): void => {
  const { context, cluster } = job
  const statuses = volumeStatusesOf(context.state, cluster, context.now())
  const repository = repositoryOf(context, cluster.uid)
  forgetUnscheduled(job, statuses)
  // The decision looks at all clusters, which is too slow for a large fleet without claims.
  if (repository === null && statuses.every(({ mode }) => mode === null)) return
  if (areAllSlotsTaken(context)) volumesOf(context.state, cluster).crowdedOutAt = context.now()
  const input = volumeInputOf(context, cluster, statuses)
  if (repository !== null) trimDeleted(repository, input)
  const { work, syncs } = decideVolumeWork(input)
  if (work !== null) start(work.kind, carryOut(job, work, statuses))
  for (const { copy, action } of syncs) startHostSync(job, copy.location, action)
}

/**
 * Creates the task for volume backups, which does one piece of work at a time for each cluster. The work
 * continues after the task has returned, so that no cluster delays another.
 */
export const createVolumeTask = (): Task => {
  /** The error that a cluster's last work has thrown, until the task reports it. */
  const errors = new Map<string, unknown>()
  const perCluster = async (context: Context, cluster: ClusterRow, signal: AbortSignal): Promise<void> => {
    const job = { context, cluster, signal }
    const volumes = volumesOf(context.state, cluster)
    enforceLimits(volumes.watches, context.now())
    await limitMovePause(job, isMoving(job) ? volumeRequestOf(job) : undefined)
    const error = errors.get(cluster.uid)
    if (errors.delete(cluster.uid)) throw error
    const start = (kind: WorkKind, work: Work): void => {
      if (work === null) return
      void queueWork(volumes, kind, work)
        .catch((thrown: unknown) => errors.set(cluster.uid, thrown))
        .finally(() => wakeTask(context.state, VOLUMES_TASK))
    }
    const before = repositoryOf(context, cluster.uid)
    if (before !== null && volumes.backups !== null)
      await requireSpace(context, before, 0).catch(() => undefined)
    const repository = repositoryOf(context, cluster.uid)
    if (volumes.work === null) start('other', nextReadJob(job, repository))
    if (repository?.volumes.backups === null) return
    await endFinishedFetch(job, repository)
    startDecidedWork(job, start)
  }
  return {
    name: VOLUMES_TASK,
    summary: 'Backs up the volumes that are due, copies their backups to hosts, and checks and prunes them',
    everyMs: 5_000,
    atStart: true,
    heldWhenSuperseded: true,
    rankOf: ({ state }, cluster) => volumesOf(state, cluster).lastBackupAt,
    perCluster,
  }
}
