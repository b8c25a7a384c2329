import type { Snapshot, Time } from '@drover/protocol'
import {
  backupSeriesOf,
  backupTimeOf,
  COORDINATOR_SERIES,
  type SignedManifest,
} from '@drover/protocol/backups'
import type { CachedBackup } from '../../core/backups/choose-backups.ts'
import { isSnapshotFutureDated } from '../../core/backups/retention.ts'
import { memoizeByIdentity } from '../../system/memoize.ts'
import type { BackupLocation } from '../../fleet/state/backup-location.ts'
import { backupOwnerOf } from './cluster-backups.ts'
import { validCacheEntry, type CacheEntry } from '../../system/cache-entry.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { type HostCopyState, hostCopyStateOf } from './host-copy-state.ts'
import { coordinatorArchivesOf } from '../archives/local-archives.ts'
import { defineFeatureState } from '../../fleet/state/feature-state.ts'

export type TargetLocation = Exclude<BackupLocation, { readonly kind: 'host' }>

export const listTargets = ({ backupLocations }: FleetState): readonly TargetLocation[] =>
  [...backupLocations.values()].filter((location) => location.kind !== 'host')

/** One intact copy. `location` is null on the coordinator's disk, and `signed` is missing in the old format. */
export type BackupCopy = {
  readonly location: BackupLocation | null
  readonly signed: SignedManifest | undefined
}

/** A backup with all its copies. A snapshot that was encrypted again for a new key is still one backup. */
export type KnownBackup = {
  readonly name: string
  readonly at: Time
  readonly bytes: number
  readonly snapshot: Snapshot | null
  readonly isMisdated: boolean
  /** The coordinator's own copy is first. */
  readonly copies: readonly BackupCopy[]
}

/** All intact backups in all locations, by series, without what is left of deleted snapshots. */
export type BackupIndex = {
  readonly series: readonly string[]
  /** Newest first. */
  readonly backupsOf: (series: string) => readonly KnownBackup[]
  readonly targets: readonly TargetLocation[]
}

const MAX_AGE_MS = 1_000

/** What one location holds of one series. */
type LocationContents =
  | { readonly location: BackupLocation | null; readonly archives: readonly SignedManifest[] }
  | { readonly backups: readonly CachedBackup[] }

const groupBySeries = memoizeByIdentity((copies: BackupLocation['copies']) =>
  Map.groupBy(copies.values(), ({ manifest }) => backupSeriesOf(manifest)),
)

type Entry = Omit<KnownBackup, 'copies'> & { readonly copy: BackupCopy }

const entriesOf = (holding: LocationContents, now: Time): readonly Entry[] =>
  'backups' in holding
    ? holding.backups.map(({ snapshot, since, archive }) => ({
        name: snapshot.name,
        at: snapshot.at,
        bytes: archive?.manifest.bytes ?? snapshot.bytes,
        snapshot,
        isMisdated: isSnapshotFutureDated(snapshot, Math.min(since, now)),
        copy: { location: null, signed: archive },
      }))
    : holding.archives.map((signed) => {
        const { id, bytes, cluster, createdAt } = signed.manifest
        const at = backupTimeOf(signed.manifest)
        return {
          name: cluster?.snapshot.name ?? id,
          at,
          bytes,
          snapshot: cluster?.snapshot ?? null,
          isMisdated: isSnapshotFutureDated({ at }, Math.min(createdAt, now)),
          copy: { location: holding.location, signed },
        }
      })

const mergeCopies = (holdings: readonly LocationContents[], now: Time): readonly KnownBackup[] => {
  const backups = new Map<string, KnownBackup & { copies: BackupCopy[] }>()
  for (const holding of holdings)
    for (const { name, at, bytes, snapshot, isMisdated, copy } of entriesOf(holding, now)) {
      const first = { name, at, bytes, snapshot, isMisdated, copies: [] }
      backups.getOrInsert(`${name} ${String(at)}`, first).copies.push(copy)
    }
  // Hosts store only some of the backups that were made at the same moment, and those count as the newer ones.
  return [...backups.values()].toSorted((a, b) => b.at - a.at || b.copies.length - a.copies.length)
}

type IsDeleted = HostCopyState['isDeleted']

const holdingsOf = (
  state: FleetState,
  isDeleted: IsDeleted,
): ReadonlyMap<string, readonly LocationContents[]> => {
  const holdings = new Map<string, LocationContents[]>([
    [COORDINATOR_SERIES, [{ location: null, archives: [...coordinatorArchivesOf(state).values()] }]],
  ])
  const add = (series: string, holding: LocationContents): void =>
    void holdings.getOrInsert(series, []).push(holding)
  const addLocal = (uid: string, all: readonly CachedBackup[]): void =>
    add(`clusters/${uid}`, { backups: all.filter(({ damage }) => damage === undefined) })
  for (const [name, all] of Map.groupBy(state.backups.values(), ({ snapshot }) => snapshot.cluster))
    addLocal(state.clusters.get(name)?.uid ?? backupOwnerOf(state, name), all)
  for (const [uid, all] of Map.groupBy(state.earlierBackups.values(), (one) => one.uid)) addLocal(uid, all)
  for (const location of state.backupLocations.values())
    for (const [series, archives] of groupBySeries(location.copies))
      add(series, { location, archives: archives.filter(({ manifest }) => !isDeleted(manifest)) })
  return holdings
}

/** Indexes the backups in one pass over the fleet. The copies of a series are merged when it is first read. */
export const indexBackups = (
  state: FleetState,
  now: Time,
  isDeleted = hostCopyStateOf(state).isDeleted,
): BackupIndex => {
  const holdings = holdingsOf(state, isDeleted)
  const merged = memoizeByIdentity((ofSeries: readonly LocationContents[]) => mergeCopies(ofSeries, now))
  return {
    series: [...holdings.keys()],
    backupsOf: (series) => merged(holdings.get(series) ?? []),
    targets: listTargets(state),
  }
}

const indexCacheOf = defineFeatureState((): { entry?: CacheEntry<BackupIndex> } => ({}))

/** Returns an index that is at most a second old, for code that runs once for each cluster. */
export const recentBackupIndex = (state: FleetState, now: Time): BackupIndex => {
  const cache = indexCacheOf(state)
  const made = validCacheEntry(cache.entry, [], now)?.made
  if (made !== undefined) return made
  cache.entry = { sources: [], from: now, to: now + MAX_AGE_MS, made: indexBackups(state, now) }
  return cache.entry.made
}

/** Returns the newest backup with a credible date that has a wanted copy. */
export const newestBackupOf = (
  backups: readonly KnownBackup[],
  isWanted: (copy: BackupCopy) => boolean = () => true,
): KnownBackup | undefined => backups.find(({ isMisdated, copies }) => !isMisdated && copies.some(isWanted))

/** Whether a target receives a cluster's backups. A null `cluster` means the coordinator's own backups. */
export const isTargetFor = (
  { clusters = null }: Pick<TargetLocation, 'clusters'>,
  cluster: string | null,
): boolean => cluster === null || clusters === null || clusters.includes(cluster)
