import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { createMessage, DroverError, errorMessageOf, NO_CLUSTER, type StepParams } from '@drover/protocol'
import { repositoryHashOf } from '@drover/protocol/volumes'
import { countFailure, isRetryDue } from '../../core/backups/backoff.ts'
import { applyRetention } from '../../core/backups/retention.ts'
import { volumePolicyOf } from '../../core/backups/volume-policy.ts'
import type { Context } from '../../fleet/context.ts'
import { confirmActive } from '../../fleet/leadership/epochs.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { openRequests } from '../../fleet/state/queries.ts'
import { stepParamsOf } from '../../fleet/state/orders.ts'
import { copyLocationsOf, isCopyCurrent } from '../../fleet/state/volume-copies.ts'
import type { VolumeBackup } from '../../fleet/state/volumes.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import type { OrderRow } from '../../store/orders.ts'
import { RESERVED_DISK_BYTES } from '../../system/free-space.ts'
import { assertMayPrune } from '../targets/prune-targets.ts'
import { repositoryOf, runOwnRestic, updateRepository } from './open-repository.ts'
import { allBackupsIn, forgetBackups } from './records.ts'
import { deleteFiles, listFiles, type Repository } from './repository-files.ts'
import type { VolumeJob } from './run-step.ts'

const [HOUR_MS, DAY_MS] = [3_600_000, 86_400_000]
/** Below this share of free disk space, the status warns, and pruning is more frequent. */
export const LOW_DISK_SHARE = 0.15

/** Returns the recent orders, open or not, whose tickets are for a cluster's repository. */
export const repositoryOrdersOf = (
  { orders }: FleetState,
  cluster: ClusterRow,
  name: string,
): readonly OrderRow[] => [
  ...orders.where('cluster', cluster.name).filter(({ kind }) => kind.startsWith('volume.')),
  ...orders
    .where('cluster', NO_CLUSTER)
    .filter(
      (order) =>
        order.kind === 'volume.copy' &&
        (stepParamsOf(order) as StepParams<'volume.copy'>).repository === name,
    ),
]

const snapshotsBeingRestored = (state: FleetState, { name }: ClusterRow): readonly string[] =>
  openRequests(state, name).flatMap(({ kind, params }) =>
    kind === 'restore-volumes' ? params.volumes.map(({ snapshot }) => snapshot) : [],
  )

/**
 * Returns the backups that retention doesn't keep. Each volume counts as another source, so the backups of a
 * recreated, empty claim don't displace those of the earlier one.
 */
export const expiredBackupsOf = (
  { context, cluster }: VolumeJob,
  { volumes }: Repository,
): readonly VolumeBackup[] => {
  const input = { policy: volumePolicyOf(cluster.spec).retention, recentDays: 0, now: context.now() }
  const needed = snapshotsBeingRestored(context.state, cluster)
  return [...(volumes.backups?.values() ?? [])].flatMap((backups) => {
    const items = backups.map((backup) => ({ at: backup.at, since: backup.at, from: backup.volume, backup }))
    const kept = applyRetention(items, input)
    return items
      .filter((item) => !kept.has(item) && !needed.includes(item.backup.snapshot))
      .map(({ backup }) => backup)
  })
}

/**
 * restic would take files that are still arriving for garbage. So nothing may use the repository, and every
 * copy must have returned what it has. A repair waits for all copies, which may have the intact file.
 */
export const isPruneDue = (
  { context: { state, now }, cluster }: VolumeJob,
  repository: Repository,
): boolean => {
  const { volumes, prunedAt, name } = repository
  const isDamaged = volumes.damaged.size > 0
  const period = volumes.freeShare < LOW_DISK_SHARE ? HOUR_MS : DAY_MS
  if (!isDamaged && Math.abs(now() - prunedAt) < period) return false
  const hasReturnedAll = copyLocationsOf(state, cluster).every(
    ({ copy, isChosen }) =>
      !copy.isSyncing && (!isChosen || (isDamaged ? isCopyCurrent(volumes, copy) : copy.synced !== null)),
  )
  return (
    hasReturnedAll &&
    state.hostCopies.placements !== null &&
    isRetryDue('coordinator', volumes.pruneFailure, now()) &&
    repositoryOrdersOf(state, cluster, name).every(({ endedAt }) => endedAt !== null)
  )
}

/** Salvages what no copy has returned. The next backup stores the lost data again, if the volume still has it. */
const repair = async ({ context, signal }: VolumeJob, repository: Repository): Promise<void> => {
  const { damaged } = repository.volumes
  const packs = [...damaged].filter((file) => file.startsWith('data/'))
  await deleteFiles(
    repository,
    [...damaged].filter((file) => !packs.includes(file)),
  )
  await runOwnRestic(context, repository, { args: ['repair', 'index'], signal })
  const ids = packs.flatMap((file) => repositoryHashOf(file) ?? [])
  if (ids.length > 0) await runOwnRestic(context, repository, { args: ['repair', 'packs', ...ids], signal })
  await deleteFiles(repository, packs)
}

const prune = async (job: VolumeJob, repository: Repository): Promise<void> => {
  const { context, signal } = job
  const before = await listFiles(repository)
  try {
    // Only the coordinator takes locks here, so any lock is from a prune that was killed.
    for (const name of ['locks', 'tmp'])
      await rm(join(repository.folder, name), { recursive: true, force: true })
    if (repository.volumes.damaged.size > 0) await repair(job, repository)
    const recorded = new Set(allBackupsIn(repository).map(({ snapshot }) => `snapshots/${snapshot}`))
    await deleteFiles(
      repository,
      Object.keys(before).filter((file) => file.startsWith('snapshots/') && !recorded.has(file)),
    )
    const room = Math.max(
      0,
      Math.floor(((await context.freeBytes(repository.folder)) - RESERVED_DISK_BYTES) / 4),
    )
    await runOwnRestic(context, repository, { args: ['prune', '--max-repack-size', String(room)], signal })
  } finally {
    const after = await listFiles(repository)
    await deleteFiles(
      repository,
      Object.keys(before).filter((file) => !(file in after)),
    )
    repository.volumes.revision += 1
  }
}

/** Frees the data that no backup needs, and records a failure in the state instead of throwing it. */
export const pruneRepository = async (job: VolumeJob, repository: Repository): Promise<void> => {
  const [{ context }, { volumes, uid }] = [job, repository]
  volumes.isPruning = true
  try {
    await confirmActive(context)
    await prune(job, repository)
    await updateRepository(context, uid, (stored) => stored && { ...stored, prunedAt: context.now() })
    volumes.pruneFailure = undefined
  } catch (error) {
    const message = errorMessageOf(error)
    volumes.pruneFailure = { ...countFailure(volumes.pruneFailure, context.now()), message }
  } finally {
    volumes.isPruning = false
  }
}

/** Deletes all backups of a claim, and makes a prune due. Returns their number. */
export const deleteClaimBackups = async (
  context: Context,
  cluster: ClusterRow,
  { claim, by }: { readonly claim: string; readonly by: string },
): Promise<number> => {
  assertMayPrune(context)
  const repository = repositoryOf(context, cluster.uid)
  const backups = repository?.volumes.backups?.get(claim)
  if (repository === null || backups === undefined)
    throw new DroverError(
      'resource.unknown',
      `${claim} has no backup: see drover get volumes ${cluster.name}`,
    )
  const needed =
    context.state.runs.get(cluster.name)?.endedAt === null
      ? snapshotsBeingRestored(context.state, cluster)
      : []
  if (backups.some(({ snapshot }) => needed.includes(snapshot)))
    throw new DroverError(
      'resource.conflict',
      `a run is restoring ${claim}: see drover status ${cluster.name}`,
    )
  await forgetBackups(repository, backups)
  await updateRepository(context, cluster.uid, (stored) => stored && { ...stored, prunedAt: 0 })
  await context.emitEvent({
    at: context.now(),
    cluster: cluster.name,
    said: createMessage('volumes.deleted', { who: by, claim }),
  })
  return backups.length
}
