import { DroverError, type Snapshot, type Time } from '@drover/protocol'
import type { BackupManifest } from '@drover/protocol/backups'
import type { Context } from '../../fleet/context.ts'
import { isSnapshotFutureDated } from '../../core/backups/retention.ts'
import {
  type BackupFetch,
  FETCH_BACKUPS_TASK,
  fetchKeyOf,
  isFetchOpen,
  backupFetchesOf,
} from '../archives/local-archives.ts'
import { wakeTask } from '../../fleet/state/tasks.ts'
import { assertNotSuperseded } from '../../fleet/leadership/supersede.ts'
import { readIsDeleted } from './deleted-backups.ts'
import { hasLocalBackup } from '../catalog/cluster-backups.ts'

type Deps = Pick<Context, 'db' | 'state' | 'now'>

/** A backup that a target or host has, and the coordinator's disk lacks. */
export type RemoteBackup = {
  readonly uid: string
  readonly snapshot: Snapshot
  readonly bytes: number
  readonly isMisdated: boolean
}

const toRemoteBackups = ({ cluster, bytes, createdAt }: BackupManifest, now: Time): readonly RemoteBackup[] =>
  cluster === null
    ? []
    : [{ ...cluster, bytes, isMisdated: isSnapshotFutureDated(cluster.snapshot, Math.min(createdAt, now)) }]

/**
 * Returns the backups among these copies that are neither deleted nor on the coordinator's disk, newest
 * first.
 */
export const filterRemoteBackups = async (
  context: Deps,
  copies: readonly BackupManifest[],
): Promise<readonly RemoteBackup[]> => {
  const missing = copies.filter(
    ({ cluster }) => cluster !== null && !hasLocalBackup(context.state, cluster.uid, cluster.snapshot),
  )
  if (missing.length === 0) return []
  const isDeleted = await readIsDeleted(context)
  const all = missing
    .filter((copy) => !isDeleted(copy))
    .flatMap((copy) => toRemoteBackups(copy, context.now()))
  return [...new Map(all.map((one) => [fetchKeyOf(one.uid, one.snapshot), one])).values()].toSorted(
    (a, b) => b.snapshot.at - a.snapshot.at,
  )
}

/** Lists the backups of all clusters that can be fetched from a target or host, newest first. */
export const listRemoteBackups = (context: Deps): Promise<readonly RemoteBackup[]> =>
  filterRemoteBackups(
    context,
    [...context.state.backupLocations.values()].flatMap(({ copies }) =>
      [...copies.values()].map(({ manifest }) => manifest),
    ),
  )

/**
 * Finds a remote backup by snapshot name. If several clusters have had the same name, only the latest
 * cluster's backups match.
 */
export const findRemoteBackup = async (
  context: Deps,
  { cluster, name }: Pick<Snapshot, 'name'> & { readonly cluster: string },
): Promise<RemoteBackup | undefined> => {
  const owner = context.state.backupOwners.get(cluster)
  return (await listRemoteBackups(context)).find(
    ({ uid, snapshot }) => snapshot.cluster === cluster && snapshot.name === name && (owner ?? uid) === uid,
  )
}

/** Queues a fetch, unless it is queued or running. */
export const queueFetch = ({ state, now }: Deps, { uid, snapshot, bytes }: RemoteBackup): BackupFetch => {
  const key = fetchKeyOf(uid, snapshot)
  const before = backupFetchesOf(state).get(key)
  if (before !== undefined && isFetchOpen(before)) return before
  const fetch: BackupFetch = {
    uid,
    snapshot,
    isRequested: before?.isRequested === true,
    progress: { state: 'queued', from: null, bytes, receivedBytes: 0, error: before?.progress.error ?? null },
    attempts: { failed: before?.attempts.failed ?? 0, at: now() },
  }
  backupFetchesOf(state).set(key, fetch)
  return fetch
}

/** Starts fetching a backup that a user needs, and returns the error that tells the caller to come back. */
export const requestFetch = (context: Deps, backup: RemoteBackup): DroverError => {
  assertNotSuperseded(context.state)
  const fetch = queueFetch(context, backup)
  fetch.isRequested = true
  wakeTask(context.state, FETCH_BACKUPS_TASK)
  const { name, cluster } = backup.snapshot
  return new DroverError(
    'copy.fetching',
    `the backup of snapshot ${name} of ${cluster} isn't on the coordinator's disk, and is being fetched${fetch.progress.error === null ? '' : ' again after a failure'}`,
    { subject: name },
  )
}
