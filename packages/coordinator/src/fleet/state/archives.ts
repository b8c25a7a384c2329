import type { HostId, Snapshot, Time } from '@drover/protocol'
import {
  type BackupFetchResponse,
  type BackupManifest,
  backupTimeOf,
  type RetentionPolicy,
  type SignedManifest,
  TARGET_KINDS,
  type TargetKind,
} from '@drover/protocol/backups'
import type { FleetState } from './fleet-state.ts'
import type { BackupAttempts } from '../../core/backups/backoff.ts'

/** A backup on the coordinator's disk. `path` is that of the encrypted archive. */
export type LocalArchive = SignedManifest & { readonly path: string }

type LocationBase = {
  /** The name of the host or target. */
  readonly name: string
  /** The copies that are believed to be intact, by id. Only this coordinator's own backups are listed. */
  readonly copies: ReadonlyMap<string, SignedManifest>
  /** When the location last confirmed its copies, or null if it hasn't since the coordinator started. */
  readonly checkedAt: Time | null
  /** Describes each file that the last listing couldn't read. */
  readonly unreadable?: readonly string[]
  /** Why the location last failed, with the next step, or null if it works. */
  readonly error: string | null
  /** Streams a copy's encrypted archive. The caller checks the bytes against the manifest. */
  readonly read: (backup: BackupManifest, signal: AbortSignal) => AsyncIterable<Uint8Array>
}

/** A place other than the coordinator's disk that holds copies of backups. */
export type BackupLocation =
  | (LocationBase & { readonly kind: 'host'; readonly host: HostId })
  | (LocationBase & {
      readonly kind: TargetKind
      readonly retention: RetentionPolicy
      /** The clusters whose backups it gets, if not all. */
      readonly clusters?: readonly string[] | null
      /** The limit for uploads, in bytes per second. */
      readonly bandwidth?: number | null
      /** Deletes a copy. Resolves with false if object lock still protects it. */
      readonly remove: (backup: BackupManifest, signal: AbortSignal) => Promise<boolean>
      /** Whether object lock refused a copy's removal too recently to try again. */
      readonly isLocked?: (backup: BackupManifest) => boolean
      /** Lists the copies again, and replaces this entry. */
      readonly refresh?: (signal: AbortSignal) => Promise<void>
    })

/** The keys of `backupLocations`. */
export const hostLocationKey = (host: HostId): string => `host/${host}`
export const targetLocationKey = (name: string): string => `target/${name}`

/** Returns the intact backups on the coordinator's disk, of all clusters and of itself, newest first. */
export const localArchives = ({
  backups,
  coordinatorBackups,
}: Pick<FleetState, 'backups' | 'coordinatorBackups'>): readonly LocalArchive[] =>
  [
    ...[...backups.values()].flatMap(({ archive, damage }) => (damage === undefined ? (archive ?? []) : [])),
    ...coordinatorBackups.values(),
  ].toSorted((a, b) => backupTimeOf(b.manifest) - backupTimeOf(a.manifest))

/** Returns the locations that hold a copy of a backup, furthest first: targets, then hosts. */
export const locationsOfBackup = (
  { backupLocations }: Pick<FleetState, 'backupLocations'>,
  id: string,
): readonly BackupLocation[] =>
  ([...TARGET_KINDS, 'host'] as const).flatMap((kind) =>
    [...backupLocations.values()].filter((location) => location.kind === kind && location.copies.has(id)),
  )

/** The name of the task that fetches backups from targets and hosts. */
export const FETCH_BACKUPS_TASK = 'fetch-backups'

/** The transfer of a backup from another location to the coordinator's disk. It isn't stored. */
export type BackupFetch = {
  readonly uid: string
  readonly snapshot: Snapshot
  /** A user needs it, so it is safe from pruning until this entry expires. */
  isRequested: boolean
  progress: Omit<BackupFetchResponse, 'cluster' | 'snapshot'>
  /** Successes count too, so that a disk that damages each file causes no stream of downloads. */
  attempts: BackupAttempts
}

export const fetchKeyOf = (uid: string, { name, sha256 }: Snapshot): string => `${uid}/${name} ${sha256}`

export const isFetchOpen = ({ progress: { state } }: BackupFetch): boolean =>
  state === 'queued' || state === 'running'
