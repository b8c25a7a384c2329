import { DroverError, errorMessageOf, type HostId } from '@drover/protocol'
import {
  planRepositoryCopy,
  repositoryFileAt,
  repositoryHashOf,
  repositoryPathOf,
} from '@drover/protocol/volumes'
import { countFailure, isRetryDue } from '../../core/backups/backoff.ts'
import type { Context } from '../../fleet/context.ts'
import { confirmActive } from '../../fleet/leadership/epochs.ts'
import { isDbRestoreUnconfirmed } from '../../fleet/state/recovery.ts'
import { wakeTask } from '../../fleet/state/tasks.ts'
import {
  type CopyLocation,
  copyLocationsOf,
  isCopyCurrent,
  isSyncDue,
} from '../../fleet/state/volume-copies.ts'
import { type RepositoryCopy, VOLUMES_TASK } from '../../fleet/state/volumes.ts'
import { canTakeOrders } from '../../hosts/agent-updates/host-states.ts'
import type { HostRow } from '../../store/hosts.ts'
import { readSettingOrDefault } from '../../store/settings.ts'
import { isDamage } from '../archives/archive-files.ts'
import type { StoredFile, TargetStore } from '../targets/target-store.ts'
import { uploadOfBytes, uploadOfFile } from '../targets/upload.ts'
import { repositoryOf, updateRepository } from './open-repository.ts'
import { loadRecords } from './records.ts'
import { addFile, listRepository, pathIn, type Repository } from './repository-files.ts'
import { runStep, type VolumeJob } from './run-step.ts'

export type SyncDeps = Pick<Context, 'db' | 'state' | 'now' | 'keys' | 'dataDir' | 'freeBytes' | 'epoch'>
type Sync = { readonly repository: Repository; readonly copy: RepositoryCopy }

/** A copy that is too full for new files mustn't hold back the prune that would make room. */
const markReturned = (copy: RepositoryCopy): void => void (copy.synced ??= { revision: -1, at: 0 })

/** Runs one comparison of a copy, and records how it went. */
const track = async (
  context: SyncDeps,
  { repository, copy }: Sync,
  sync: () => Promise<unknown>,
): Promise<void> => {
  const { revision } = repository.volumes
  copy.isSyncing = true
  try {
    // Even a copy that has no room for new files returns the lost ones.
    try {
      await sync()
    } finally {
      await loadRecords(context, repository)
    }
    Object.assign(copy, { synced: { revision, at: context.now() }, failure: undefined })
  } catch (error) {
    const message = errorMessageOf(error)
    copy.failure = { ...countFailure(copy.failure, context.now()), message }
    // A host asks for space only after it has returned everything.
    if (error instanceof DroverError && error.code === 'step.space') markReturned(copy)
    throw error
  } finally {
    copy.isSyncing = false
    wakeTask(context.state, VOLUMES_TASK)
  }
}

type TargetSync = Sync & { readonly store: TargetStore; readonly signal: AbortSignal }

/** Tries each version of a file. One that is damaged everywhere is left to the other copies. */
const recoverFile = async (
  context: SyncDeps,
  { repository, store, signal }: TargetSync,
  [file, versions]: readonly [string, readonly StoredFile[]],
) => {
  for (const version of versions)
    try {
      return await addFile(context, repository, {
        file,
        bytes: version.bytes,
        content: store.read(version, signal),
      })
    } catch (error) {
      if (!isDamage(error)) throw error
    }
}

const syncTarget = async (context: SyncDeps, sync: TargetSync): Promise<void> => {
  const { repository, store, signal } = sync
  const prefix = `volumes/${repository.name}/`
  const pathOf = (file: string): string => prefix + repositoryPathOf(file)
  const listing = await listRepository(repository)
  const versions = Map.groupBy(
    await store.list(prefix, signal),
    ({ path }) => repositoryFileAt(path.slice(prefix.length)) ?? '',
  )
  versions.delete('')
  const sizeOf = (file: string, all: readonly StoredFile[]): number =>
    all.find(({ bytes }) => bytes === listing.files[file])?.bytes ?? -1
  const { recover, add, remove } = planRepositoryCopy(
    listing,
    new Map([...versions].map(([file, all]) => [file, sizeOf(file, all)])),
  )
  for (const file of recover) await recoverFile(context, sync, [file, versions.get(file) ?? []])
  await loadRecords(context, repository)
  markReturned(sync.copy)
  for (const file of add) {
    const [sha256, bytes = 0] = [repositoryHashOf(file), listing.files[file]]
    const upload =
      sha256 === null
        ? uploadOfBytes(Buffer.from(repository.config, 'base64'))
        : uploadOfFile(pathIn(repository, file), { bytes, sha256 })
    await store.write(pathOf(file), upload, signal).catch(async (error: unknown) => {
      if (isDamage(error) && file in (await listRepository(repository)).files)
        repository.volumes.damaged.add(file)
      throw error
    })
  }
  await confirmActive(context)
  // Object lock may protect an index for longer than the data that it lists, so a refusal ends the removals.
  for (const file of remove) if (!(await store.remove([pathOf(file)], signal))) break
  await store.discardPartial(prefix, new Set(), signal)
}

/** Work for a target's replicator, which counts failures by `key`, and runs one job for each `slot`. */
export type TargetJob = {
  readonly key: string
  readonly slot: string
  readonly run: (signal: AbortSignal) => Promise<void>
}

/** Returns a job for each repository whose copy in a target isn't current. */
export const dueTargetSyncs = (context: SyncDeps, target: string, store: TargetStore): readonly TargetJob[] =>
  [...context.state.clusters.values()].flatMap((cluster) => {
    const repository = repositoryOf(context, cluster.uid)
    const { copy } =
      (repository &&
        copyLocationsOf(context.state, cluster).find(({ name, host }) => host === null && name === target)) ??
      {}
    if (
      repository === null ||
      copy === undefined ||
      !(copy.isSyncing || isSyncDue(repository.volumes, copy, context.now()))
    )
      return []
    const run = (signal: AbortSignal) =>
      track(context, { repository, copy }, () => syncTarget(context, { repository, copy, store, signal }))
    return [{ key: `volumes/${cluster.uid}`, slot: 'volumes', run }]
  })

const setHolder = ({ context, cluster }: VolumeJob, host: HostId, holds: boolean): Promise<void> =>
  updateRepository(context, cluster.uid, (stored) => {
    const others = stored?.holders.filter((id) => id !== host && context.state.hosts.has(id)) ?? []
    return stored && { ...stored, holders: holds ? [...others, host] : others }
  })

type HostSync = Sync & { readonly host: HostRow; readonly action: 'update' | 'leave' | 'remove' }

const syncHost = (job: VolumeJob, { repository, copy, host, action }: HostSync): Promise<void> =>
  track(job.context, { repository, copy }, async () => {
    const { budgetBytes } = await readSettingOrDefault(job.context.db, 'backup-hosts')
    if (!repository.holders.includes(host.id)) await setHolder(job, host.id, true)
    await runStep(job, ['volume.copy', host], { repository: repository.name, copy: action, budgetBytes })
    if (action === 'remove') await setHolder(job, host.id, false)
  })

/** A host that is no longer chosen keeps its copy until the chosen places have everything. */
export const startHostSyncs = (job: VolumeJob, repository: Repository): void => {
  const [{ state, now }, { volumes }] = [job.context, repository]
  const locations = copyLocationsOf(state, job.cluster)
  const chosen = locations.filter(({ isChosen }) => isChosen)
  const isReplaced =
    chosen.length > 0 &&
    chosen.every(({ copy }) => isCopyCurrent(volumes, copy)) &&
    !isDbRestoreUnconfirmed(state)
  const actionFor = ({ isChosen, copy }: CopyLocation): HostSync['action'] | null => {
    if (isChosen) return isSyncDue(volumes, copy, now()) ? 'update' : null
    if (copy.isSyncing || volumes.isPruning) return null
    if (copy.synced === null) return 'leave'
    return isReplaced ? 'remove' : null
  }
  for (const location of locations) {
    const [host, action, { copy }] = [
      location.host && state.hosts.get(location.host),
      actionFor(location),
      location,
    ]
    if (host && action !== null && canTakeOrders(state, host) && isRetryDue('host', copy.failure, now()))
      syncHost(job, { repository, copy, host, action }).catch(() => undefined)
  }
}
