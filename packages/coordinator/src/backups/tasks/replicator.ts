import { type Artifact, DroverError, errorMessageOf } from '@drover/protocol'
import { backupSeriesOf, type BackupTarget } from '@drover/protocol/backups'
import type { Context } from '../../fleet/context.ts'
import { confirmActive } from '../../fleet/leadership/epochs.ts'
import { isRehearsal } from '../../fleet/state/recovery.ts'
import { type LocalArchive, localArchives } from '../archives/local-archives.ts'
import { openOwnBackups } from '../targets/own-backups.ts'
import { selectUploads } from '../targets/select-copies.ts'
import { ARTIFACTS_JOB, dueArtifactSyncs, neededArtifactsOf } from '../targets/sync-artifacts.ts'
import { publishTargetLocation } from '../targets/target-location.ts'
import { isDamage } from '../archives/archive-files.ts'
import { readBackupTargets } from '../../store/backups/backup-targets.ts'
import { openTarget } from '../targets/drivers.ts'
import { type BackupFailure, countFailure, isRetryDue } from '../../core/backups/backoff.ts'
import { dueTargetSyncs, type SyncDeps } from '../volumes/sync-copies.ts'
import type { TargetJob, TargetStore } from '../targets/target-store.ts'

type ReplicatorDeps = SyncDeps & Pick<Context, 'filesystemOf' | 'log'>

/** Lists one target of any kind, and uploads the backups that it lacks, in the background. */
type Replicator = {
  readonly isCurrent: (target: BackupTarget) => boolean
  /** Starts the jobs that are due. */
  readonly advance: (artifacts: readonly Artifact[], signal: AbortSignal) => void
  readonly idle: () => Promise<unknown>
  readonly stop: () => void
}

const LIST_INTERVAL_MS = 900_000
/** Two jobs run at a time, so that one cluster's large backup doesn't block the uploads of other clusters. */
const MAX_JOBS = 2
/** Keys in `failures`, in addition to backup IDs. A failure stored under `TARGET` pauses all jobs. */
const LIST = 'list'
const TARGET = 'target'
const SUPERSEDED_REASON = 'it holds backups of a newer coordinator, so this one uploads nothing'

const describeFailure = (error: unknown, name: string): string => {
  const message = errorMessageOf(error)
  const code = error instanceof DroverError ? error.code : null
  if (code === 'target.denied')
    return `${message}. To replace them: drover backup target update ${name} --credentials-file FILE`
  if (code === 'copy.damaged') return `${message}, so it isn't uploaded`
  return code === 'target.unusable' ? message : `${message}. To test it: drover backup target test ${name}`
}

const createReplicator = (context: ReplicatorDeps, target: BackupTarget, store: TargetStore): Replicator => {
  const backups = openOwnBackups(store, context.keys)
  const { state, now, log } = context
  const location = publishTargetLocation(context, target, backups)
  const stopped = new AbortController()
  /** The jobs that are failing, by key. The latest failure is last. */
  const failures = new Map<string, BackupFailure>()
  const isDue = (key: string): boolean => isRetryDue('target', failures.get(key), now())
  /** The running jobs: the listing, at most one upload for each series, and one of volume backups. */
  const jobs = new Map<string, Promise<void>>()
  let listedAt: number | null = null
  const isSuperseded = (): boolean =>
    [...location.current().copies.values()].some(({ manifest }) => manifest.epoch > context.epoch)
  const publishError = (): void =>
    location.setError(isSuperseded() ? SUPERSEDED_REASON : ([...failures.values()].at(-1)?.message ?? null))
  const run = async (key: string, signal: AbortSignal, work: (signal: AbortSignal) => Promise<void>) => {
    const either = AbortSignal.any([signal, stopped.signal])
    try {
      await work(either)
      for (const over of [key, TARGET]) failures.delete(over)
    } catch (error) {
      if (either.aborted) return
      const message = `${isDamage(error) ? `${key}: ` : ''}${describeFailure(error, target.name)}`
      if (failures.get(key)?.message !== message)
        log.warn({}, `backup target ${target.name} failed: ${message}`)
      for (const failed of isDamage(error) || key === ARTIFACTS_JOB ? [key] : [TARGET, key]) {
        const attempts = countFailure(failures.get(failed), now())
        failures.delete(failed)
        failures.set(failed, { ...attempts, message })
      }
    }
    publishError()
  }
  const start = (slot: string, job: Promise<void>): void =>
    void jobs.set(
      slot,
      job.finally(() => jobs.delete(slot)),
    )
  const mayDelete = async (signal: AbortSignal): Promise<boolean> => {
    await location.refresh(signal)
    listedAt = now()
    await confirmActive(context)
    return !isSuperseded() && !isRehearsal(state)
  }
  const list = async (signal: AbortSignal): Promise<void> => {
    location.setOnCoordinatorMachine((await store.isOnThisMachine?.(context)) ?? false)
    if (await mayDelete(signal)) await backups.discardPartial(localArchives(state), signal)
  }
  const uploadOf = (archive: LocalArchive): TargetJob => ({
    key: archive.manifest.id,
    slot: backupSeriesOf(archive.manifest),
    run: (signal) => backups.upload(archive, signal).then(() => location.add(archive)),
  })
  const startUploads = (missing: readonly TargetJob[], signal: AbortSignal): void => {
    const failuresOf = ({ key }: TargetJob): number => failures.get(key)?.failed ?? 0
    for (const { key, slot, run: work } of missing.toSorted((a, b) => failuresOf(a) - failuresOf(b)))
      if (jobs.size < MAX_JOBS && !jobs.has(slot) && isDue(key)) start(slot, run(key, signal, work))
  }
  return {
    isCurrent: ({ updatedAt }) => updatedAt === target.updatedAt && location.isPublished(),
    advance: (needed, signal) => {
      const missing = [
        ...selectUploads(context, target, location.current().copies).map(uploadOf),
        ...dueTargetSyncs(context, target.name, { store, mayDelete }),
        ...dueArtifactSyncs(context, { store, mayDelete }, { target, needed }),
      ]
      const open = new Set([LIST, TARGET, ...missing.map(({ key }) => key)])
      for (const key of failures.keys()) if (!open.has(key)) failures.delete(key)
      publishError()
      if (!isDue(TARGET)) return
      const isListDue = listedAt === null || now() - listedAt >= LIST_INTERVAL_MS
      if (isListDue && !jobs.has(LIST) && isDue(LIST)) start(LIST, run(LIST, signal, list))
      if (listedAt !== null && !isSuperseded()) startUploads(missing, signal)
    },
    idle: () => Promise.all(jobs.values()),
    stop: () => stopped.abort(),
  }
}

type Deps = ReplicatorDeps & Pick<Context, 'proxies' | 'withLock'>

/**
 * The task that uploads backups to targets. A run only starts the jobs that are due and doesn't wait for
 * them, so that a slow target holds up no other. A target's failure is reported in its location, not thrown.
 */
export const createUploadTask = () => {
  const replicators = new Map<string, Replicator>()
  const replicatorFor = async (context: Deps, target: BackupTarget): Promise<Replicator> => {
    const before = replicators.get(target.name)
    if (before?.isCurrent(target) === true) return before
    before?.stop()
    const replicator = createReplicator(context, target, await openTarget(context, target))
    replicators.set(target.name, replicator)
    return replicator
  }
  const run = (context: Deps, signal: AbortSignal): Promise<void> =>
    // The lock keeps a target that is being removed from getting a location again.
    context.withLock(async () => {
      const targets = await readBackupTargets(context.db)
      for (const [name, replicator] of replicators)
        if (targets.every((target) => target.name !== name)) {
          replicator.stop()
          replicators.delete(name)
        }
      for (const target of targets)
        (await replicatorFor(context, target)).advance(await neededArtifactsOf(context, target), signal)
    })
  return {
    name: 'upload-backups',
    summary: 'Uploads new backups to the targets, and lists what each holds every 15 minutes',
    everyMs: 2_000,
    atStart: true,
    heldWhenSuperseded: true,
    run,
    /** Resolves once the jobs that are running for a target have ended. */
    idle: (target: string) => replicators.get(target)?.idle() ?? Promise.resolve(),
  } as const
}
