import { DroverError, errorMessageOf, type HostId, type StepResult, type Time } from '@drover/protocol'
import {
  contentsOfCopy,
  type CopyPlan,
  isRecordFile,
  repositoryFileAt,
  repositoryHashOf,
  repositoryPathOf,
} from '@drover/protocol/volumes'
import { countFailure } from '../../core/backups/backoff.ts'
import {
  type CopyAction,
  hasReturnedAll,
  heldAfterUpdate,
  isUpdateDue,
  RESYNC_MS,
} from '../../core/volumes/copies.ts'
import { type CopyContents, fetchActionOf } from '../../core/volumes/fetch.ts'
import type { Context } from '../../fleet/context.ts'
import { archOf } from '../../fleet/state/queries.ts'
import { isRehearsal } from '../../fleet/state/recovery.ts'
import { wakeTask } from '../../fleet/state/tasks.ts'
import { findCachedRestic } from '../../hosts/releases/restic-artifact.ts'
import { type CopyLocation, copyLocationsOf } from './volume-copies.ts'
import { markDamaged, type RepositoryCopy, type TargetVersions, VOLUMES_TASK } from './volume-state.ts'
import { readSettingOrDefault } from '../../store/settings.ts'
import { isDamage } from '../archives/archive-files.ts'
import type { StoredFile, TargetAccess, TargetJob } from '../targets/target-store.ts'
import { type Upload, uploadOfBytes, uploadOfFile } from '../targets/upload.ts'
import { receiveFile } from './authenticate-files.ts'
import { repositoryOf, updateRepository } from './open-repository.ts'
import { allBackupsIn, loadRecords } from './records.ts'
import {
  listFiles,
  listRepository,
  pathIn,
  planCopy,
  type Repository,
  requireSpace,
} from './repository-files.ts'
import { runStep, type VolumeJob } from './run-step.ts'
import { isStall, type Watched, watchWork } from './watch-work.ts'

export type SyncDeps = Pick<Context, 'db' | 'state' | 'now' | 'keys' | 'dataDir' | 'freeBytes' | 'epoch'>
type Sync = Pick<CopyLocation, 'copy'> & {
  readonly repository: Repository
  readonly action: CopyAction
  readonly signal: AbortSignal
}

/** Refuses a fetch that can't finish, before it fills the disk that the recovery needs. */
const requireRoomForCopy = async (context: SyncDeps, { repository, copy }: Sync): Promise<void> => {
  const own = contentsOfCopy(new Map(Object.entries(await listFiles(repository))))
  const lacking = (copy.contents?.bytes ?? 0) - own.bytes
  if (lacking > 0) await requireSpace(context, repository, lacking)
}

/** A fetch that lacks space holds up a recovery until someone acts. */
const isUrgent = ({ volumes }: Repository, error: unknown): boolean =>
  isStall(error) || (volumes.isFetching && error instanceof DroverError && error.code === 'copy.space')

/**
 * `transfer` calls `onReturned` once the copy has returned every file that the coordinator lacks. For the
 * action `records`, it returns what the copy has instead.
 */
const track = async (
  context: SyncDeps,
  sync: Sync,
  transfer: (onReturned: () => Promise<void>, watched: Watched) => Promise<CopyContents | null>,
): Promise<void> => {
  const { repository, copy, action, signal } = sync
  const { volumes } = repository
  const { revision, storedFiles } = volumes
  const onReturned = async (): Promise<void> => {
    await loadRecords(context, repository)
    copy.returned = revision
    copy.contents ??= { hasRecords: allBackupsIn(repository).length > 0, bytes: 0 }
  }
  const held = action === 'update' ? heldAfterUpdate(volumes, allBackupsIn(repository), copy.held) : null
  if (action === 'remove') copy.held = new Set()
  Object.assign(copy, { isSyncing: true, startBytes: volumes.receivedBytes })
  try {
    if (volumes.isFetching) await requireRoomForCopy(context, sync)
    const subject = {
      watches: volumes.watches,
      name: 'the copy',
      isCopy: true,
      now: context.now,
      signal,
    } as const
    const contents = await watchWork(subject, (watched) => transfer(onReturned, watched)).catch(
      async (error: unknown) => {
        await loadRecords(context, repository)
        throw error
      },
    )
    await (contents === null ? onReturned() : loadRecords(context, repository))
    copy.contents = contents ?? copy.contents
    if (held !== null) Object.assign(copy, { held, synced: { revision, at: context.now() } })
    copy.failure = undefined
  } catch (error) {
    const message = errorMessageOf(error)
    copy.failure = {
      ...countFailure(copy.failure, context.now()),
      message,
      isUrgent: isUrgent(repository, error),
    }
    throw error
  } finally {
    // Files recovered from the copy may make an incomplete backup complete again.
    if (volumes.incomplete.size > 0 && volumes.storedFiles !== storedFiles) volumes.additions += 1
    copy.isSyncing = false
    wakeTask(context.state, VOLUMES_TASK)
  }
}

type TargetSync = Watched &
  TargetAccess & {
    readonly repository: Repository
    readonly copy: RepositoryCopy
    readonly action: CopyAction
    readonly onReturned: () => Promise<void>
  }

/**
 * Tries each version of a file in the target. If all versions are damaged, the file has to come from another
 * copy.
 */
const recoverFile = async (
  context: SyncDeps,
  { repository, store, signal }: TargetSync,
  [file, versions]: readonly [string, readonly StoredFile[]],
) => {
  for (const version of versions)
    try {
      return await receiveFile(context, repository, {
        isReturned: true,
        file,
        bytes: version.bytes,
        content: store.read(version, signal),
      })
    } catch (error) {
      if (!isDamage(error)) throw error
    }
}

const withProgress = (upload: Upload, { progress }: Watched): Upload => ({
  ...upload,
  read: async function* (start, end) {
    for await (const chunk of upload.read(start, end)) {
      progress?.advance()
      yield chunk
    }
  },
})

const prefixOf = ({ name }: Repository): string => `volumes/${name}/`

const listTarget = async ({ repository, store, signal }: TargetSync): Promise<TargetVersions> => {
  const prefix = prefixOf(repository)
  const files = await store.list(prefix, signal)
  const versions = Map.groupBy(files, ({ path }) => repositoryFileAt(path.slice(prefix.length)) ?? '')
  versions.delete('')
  return versions
}

/**
 * A target is listed only hourly, after a failure and after damage. In between, only the coordinator changes
 * it.
 */
const recentListingOf = ({ repository, copy, store }: TargetSync, now: Time): RepositoryCopy['listed'] => {
  const { listed, failure } = copy
  const isRecent = listed?.store === store && Math.abs(now - listed.at) < RESYNC_MS
  return isRecent && failure === undefined && hasReturnedAll(repository.volumes, copy) ? listed : null
}

const syncTarget = async (context: SyncDeps, sync: TargetSync): Promise<CopyContents | null> => {
  const { repository, copy, action, store, progress } = sync
  progress?.follow(() => String(repository.volumes.receivedBytes))
  const recent = recentListingOf(sync, context.now())
  copy.listed = recent ?? { at: context.now(), store, versions: await listTarget(sync) }
  const { versions } = copy.listed
  const listing = await listRepository(repository)
  const sizeOf = (file: string, all: readonly StoredFile[]): number =>
    all.find(({ bytes }) => bytes === listing.files[file])?.bytes ?? -1
  const plan = planCopy(copy, listing, new Map([...versions].map(([file, all]) => [file, sizeOf(file, all)])))
  for (const file of action === 'records' ? plan.recover.filter(isRecordFile) : plan.recover)
    await recoverFile(context, sync, [file, versions.get(file) ?? []])
  if (action === 'records')
    return contentsOfCopy(new Map([...versions].map(([file, [newest]]) => [file, newest?.bytes ?? 0])))
  await sync.onReturned()
  if (action === 'update' && !isRehearsal(context.state)) {
    await addToTarget(sync, versions, plan)
    await extendLocks(sync, versions)
    await removeFromTarget(sync, versions, { remove: plan.remove, isListed: recent === null })
  }
  return null
}

const addToTarget = async (sync: TargetSync, versions: TargetVersions, { add }: CopyPlan): Promise<void> => {
  const { repository, store, signal } = sync
  for (const [file, bytes] of Object.entries(add)) {
    const sha256 = repositoryHashOf(file)
    const upload =
      sha256 === null
        ? uploadOfBytes(Buffer.from(repository.config, 'base64'))
        : uploadOfFile(pathIn(repository, file), { bytes, sha256 })
    const path = prefixOf(repository) + repositoryPathOf(file)
    const stored = await store
      .write(path, withProgress(upload, sync), signal)
      .catch(async (error: unknown) => {
        if (isDamage(error) && file in (await listRepository(repository)).files)
          markDamaged(repository.volumes, file)
        throw error
      })
    versions.set(file, [stored])
  }
}

/**
 * A new backup needs files that were uploaded long before it. Only its record and its snapshot are its own,
 * so all other files stay locked while the repository has them.
 */
const extendLocks = async (
  { repository, store: { objectLock }, signal, progress }: TargetSync,
  versions: TargetVersions,
): Promise<void> => {
  if (objectLock === undefined) return
  const shared = Object.entries((await listRepository(repository)).files)
    .filter(([file]) => !isRecordFile(file) && !file.startsWith('snapshots/'))
    .flatMap(([file, size]) => versions.get(file)?.filter(({ bytes }) => bytes === size) ?? [])
  await objectLock.extend(shared, signal, () => progress?.advance())
}

/** The search for interrupted writes lists the target too, so it follows only a new listing. */
const removeFromTarget = async (
  { repository, store, signal, progress, mayDelete }: TargetSync,
  versions: TargetVersions,
  { remove, isListed }: Pick<CopyPlan, 'remove'> & { readonly isListed: boolean },
): Promise<void> => {
  if ((!isListed && remove.length === 0) || !(await mayDelete(signal))) return
  // Stop at the first refusal, because object lock may protect an index for longer than the data that it
  // lists.
  for (const file of remove) {
    if (!(await store.remove([prefixOf(repository) + repositoryPathOf(file)], signal))) break
    versions.delete(file)
    progress?.advance()
  }
  if (isListed) await store.discardPartial(prefixOf(repository), new Set(), signal)
}

const targetActionOf = ({ volumes }: Repository, copy: RepositoryCopy, now: Time): CopyAction | null => {
  if (volumes.isFetching) return fetchActionOf(copy, now)
  return copy.isSyncing || isUpdateDue({ repository: volumes, now }, copy) ? 'update' : null
}

/** Returns a job for each repository whose copy in a target isn't current. */
export const dueTargetSyncs = (
  context: SyncDeps,
  target: string,
  access: TargetAccess,
): readonly TargetJob[] =>
  [...context.state.clusters.values()].flatMap((cluster) => {
    const repository = repositoryOf(context, cluster.uid)
    if (repository === null || repository.volumes.backups === null) return []
    const { copy } =
      copyLocationsOf(context.state, cluster).find(({ name, host }) => host === null && name === target) ?? {}
    const action = copy === undefined ? null : targetActionOf(repository, copy, context.now())
    if (copy === undefined || action === null) return []
    const run = async (signal: AbortSignal): Promise<void> => {
      try {
        await track(context, { repository, copy, action, signal }, (onReturned, watched) =>
          syncTarget(context, { ...watched, ...access, repository, copy, action, onReturned }),
        )
      } catch (error) {
        // A fetch is retried sooner than a failing target, and must not pause the target's other jobs.
        if (action === 'update') throw error
      }
    }
    // One cluster's records don't wait for the data of another.
    return [{ key: `volumes/${cluster.uid}`, slot: action === 'records' ? 'volume-records' : 'volumes', run }]
  })

const setHolder = ({ context, cluster }: VolumeJob, host: HostId, holds: boolean): Promise<void> =>
  updateRepository(context, cluster.uid, (stored) => {
    const others = stored?.holders.filter((id) => id !== host && context.state.hosts.has(id)) ?? []
    return stored && { ...stored, holders: holds ? [...others, host] : others }
  })

/** Starts a host's `volume.copy`, whose failure is recorded in the state. A target has its own replicator. */
export const startHostSync = (job: VolumeJob, { host: id, copy }: CopyLocation, action: CopyAction): void => {
  const { context, cluster } = job
  const host = id === null ? undefined : context.state.hosts.get(id)
  const repository = repositoryOf(context, cluster.uid)
  if (host === undefined || repository === null) return
  track(context, { repository, copy, action, signal: job.signal }, async (onReturned, watched) => {
    const { budgetBytes } = await readSettingOrDefault(context.db, 'backup-hosts')
    const restic = await findCachedRestic(context, archOf(host))
    if (!repository.holders.includes(host.id)) await setHolder(job, host.id, true)
    const result = await runStep({ ...job, ...watched }, ['volume.copy', host], {
      repository: repository.name,
      copy: action,
      budgetBytes,
      ...(restic && action === 'update' ? { restic: restic.sha256 } : {}),
    }).catch(async (error: unknown) => {
      // A host reports a lack of space only after it has sent every file that the coordinator lacks. Record
      // that progress, because a prune may free the space.
      if (error instanceof DroverError && error.code === 'step.space' && action === 'update')
        await onReturned()
      throw error
    })
    if (action === 'update' && copy.planned !== null) copy.files ??= new Set(Object.keys(copy.planned))
    if (action === 'remove') await setHolder(job, host.id, false)
    return (result as StepResult<'volume.copy'> | null)?.contents ?? null
  }).catch(() => undefined)
}
