import { DroverError, errorMessageOf } from '@drover/protocol'
import type { SignedManifest } from '@drover/protocol/backups'
import type { Context } from '../../fleet/context.ts'
import {
  type BackupFetch,
  FETCH_BACKUPS_TASK,
  fetchKeyOf,
  isFetchOpen,
  backupFetchesOf,
} from '../archives/local-archives.ts'
import type { BackupLocation } from '../../fleet/state/backup-location.ts'
import { backupsOfCluster, hasLocalBackup, newestBackupAt } from '../catalog/cluster-backups.ts'
import { wakeTask } from '../../fleet/state/tasks.ts'
import type { ClusterRow } from '../../store/clusters.ts'
import { readIsDeleted } from './deleted-backups.ts'
import { importArchive, type InstallDeps } from './install-backup.ts'
import { listRemoteBackups, queueFetch, type RemoteBackup } from './remote-backups.ts'
import { countFailure, isRetryDue } from '../../core/backups/backoff.ts'

type Deps = InstallDeps & Pick<Context, 'keys' | 'dataDir' | 'log'>
type Source = { readonly location: BackupLocation; readonly copy: SignedManifest }

/** Limits only the fetches that nobody is waiting for. */
const MAX_RUNNING = 4
const ENTRY_TTL_MS = 86_400_000
/** Ranks the kinds of location by distance. Any kind that isn't listed is off site. */
const DISTANCES: Partial<Record<BackupLocation['kind'], number>> = { folder: 0, host: 1 }

const distanceOf = ({ kind }: BackupLocation): number => DISTANCES[kind] ?? 2

/** Returns the copies of a snapshot: those in working locations first, then the nearest, then the latest. */
const sourcesOf = ({ state }: Deps, { uid, snapshot }: BackupFetch): readonly Source[] =>
  [...state.backupLocations.values()]
    .flatMap((location) => [...location.copies.values()].map((copy) => ({ location, copy })))
    .filter(
      ({ copy: { manifest } }) =>
        manifest.cluster !== null &&
        fetchKeyOf(manifest.cluster.uid, manifest.cluster.snapshot) === fetchKeyOf(uid, snapshot),
    )
    .toSorted(
      (a, b) =>
        Number(a.location.error !== null) - Number(b.location.error !== null) ||
        distanceOf(a.location) - distanceOf(b.location) ||
        b.copy.manifest.createdAt - a.copy.manifest.createdAt,
    )

async function* download(
  context: Deps,
  { fetch, location, copy: { manifest } }: Source & { readonly fetch: BackupFetch },
  signal: AbortSignal,
): AsyncGenerator<Uint8Array> {
  fetch.progress = { ...fetch.progress, from: location.name, bytes: manifest.bytes, receivedBytes: 0 }
  for await (const chunk of location.read(manifest, signal)) {
    fetch.progress.receivedBytes += chunk.length
    yield chunk
  }
  if ((await readIsDeleted(context))(manifest))
    throw new DroverError('copy.unknown', 'the snapshot has been deleted')
}

/** Tries one copy after another. Returns why none could be stored, or null. */
const fetchFromAny = async (
  context: Deps,
  fetch: BackupFetch,
  signal: AbortSignal,
): Promise<string | null> => {
  const errors: string[] = []
  const isStored = (): boolean => hasLocalBackup(context.state, fetch.uid, fetch.snapshot)
  for (const source of sourcesOf(context, fetch)) {
    if (signal.aborted || isStored()) break
    try {
      await importArchive(context, source.copy, download(context, { ...source, fetch }, signal))
    } catch (error) {
      if (error instanceof DroverError && error.code === 'copy.space') return error.message
      errors.push(`${source.location.name}: ${errorMessageOf(error)}`)
    }
  }
  return isStored() ? null : errors.join('; ') || 'no target or reachable host has it any more'
}

const runFetch = async (context: Deps, fetch: BackupFetch, signal: AbortSignal): Promise<void> => {
  const { cluster, name } = fetch.snapshot
  fetch.progress.state = 'running'
  const error = await fetchFromAny(context, fetch, signal)
  fetch.progress = { ...fetch.progress, state: error === null ? 'done' : 'failed', error }
  fetch.attempts = countFailure(fetch.attempts, context.now())
  if (error === null) context.log.info({ cluster }, `fetched the backup of snapshot ${name}`)
  else context.log.warn({ cluster }, `the backup of snapshot ${name} couldn't be fetched: ${error}`)
  wakeTask(context.state, FETCH_BACKUPS_TASK)
}

/**
 * Returns the newest remote backup that is newer than all of the cluster's local backups, so that retention
 * will keep it. While that backup waits for a retry, the next newest is returned. A misdated backup is
 * returned only as a last resort.
 */
const nextToFetch = (
  { state, now }: Deps,
  cluster: ClusterRow,
  remote: readonly RemoteBackup[],
): RemoteBackup | undefined => {
  const newestAt = newestBackupAt(state, cluster, now()) ?? -1
  const hasNone = backupsOfCluster(state, cluster).every(({ damage }) => damage !== undefined)
  return [
    ...remote.filter(({ snapshot, isMisdated }) => !isMisdated && snapshot.at > newestAt),
    ...remote.filter(({ isMisdated }) => isMisdated && hasNone),
  ].find(({ uid, snapshot }) =>
    isRetryDue('coordinator', backupFetchesOf(state).get(fetchKeyOf(uid, snapshot))?.attempts, now()),
  )
}

const queueNewerBackups = async (context: Deps): Promise<void> => {
  const { state } = context
  const remote = Map.groupBy(await listRemoteBackups(context), ({ uid }) => uid)
  const busy = new Set([...backupFetchesOf(state).values()].filter(isFetchOpen).map(({ uid }) => uid))
  for (const cluster of state.clusters.values()) {
    const own = remote.get(cluster.uid)
    const next = own === undefined || busy.has(cluster.uid) ? undefined : nextToFetch(context, cluster, own)
    if (next !== undefined) queueFetch(context, next)
  }
}

/**
 * Creates the task that fetches backups to the coordinator's disk. Each run only starts the transfers, so
 * that a slow transfer doesn't delay other clusters. The task isn't paused after a database restore, because
 * that is when it is needed.
 */
export const createFetchTask = () => {
  const running = new Set<Promise<void>>()
  const run = async (context: Deps, signal: AbortSignal): Promise<void> => {
    const backupFetches = backupFetchesOf(context.state)
    for (const [key, fetch] of backupFetches)
      if (!isFetchOpen(fetch) && context.now() - fetch.attempts.at >= ENTRY_TTL_MS) backupFetches.delete(key)
    await queueNewerBackups(context)
    for (const fetch of backupFetches.values()) {
      if (fetch.progress.state !== 'queued' || (!fetch.isRequested && running.size >= MAX_RUNNING)) continue
      const job: Promise<void> = runFetch(context, fetch, signal).finally(() => running.delete(job))
      running.add(job)
    }
  }
  return {
    name: FETCH_BACKUPS_TASK,
    summary:
      "Fetches a backup from a target or host if it is newer than the coordinator's, or a user needs it",
    everyMs: 10_000,
    heldWhenSuperseded: true,
    run,
    /** Resolves once the running transfers have ended. */
    idle: () => Promise.all(running),
  } as const
}
