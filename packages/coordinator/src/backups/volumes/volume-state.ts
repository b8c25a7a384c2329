import type { HostId, Time } from '@drover/protocol'
import type { InspectionReport } from '@drover/protocol/inspections'
import type { Claim, ClaimTemplate, PodCommand } from '@drover/protocol/volumes'
import type { BackupFailure } from '../../core/backups/backoff.ts'
import type { BackupRecord } from '../../core/volumes/backup-record.ts'
import type { KnownBinding } from '../../core/volumes/bindings.ts'
import type { ClaimDeletion } from '../../core/volumes/claim-deletion.ts'
import type { CopyContents } from '../../core/volumes/fetch.ts'
import type { WorkAge } from '../../core/volumes/work-age.ts'
import type { VolumeWork } from '../../core/volumes/decide-work.ts'
import type { StoredFile, TargetStore } from '../targets/target-store.ts'
import type { Watch } from './watch-work.ts'
import type { StoredRepository } from '../../store/setting-values.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { defineFeatureState } from '../../fleet/state/feature-state.ts'

export const VOLUMES_TASK = 'back-up-volumes'

export type WorkKind = VolumeWork<unknown>['kind'] | 'other'

/** A backup of one claim. `file` is its record in the repository. */
export type VolumeBackup = BackupRecord & {
  readonly file: string
  readonly claim: ClaimTemplate
  readonly isRestoredVolume: boolean
  readonly host: HostId
  readonly hostName: string
  /** The volume's folder. Records from before 0.17.0 lack it. */
  readonly path?: string | undefined
  /** It is of a CSI or NFS volume, which `host` has only had mounted. */
  readonly isMounted?: true
  /** The command that reads a dump. */
  readonly load: PodCommand | null
  readonly addedBytes: number
  /** Records from before 0.32.0 lack it. */
  readonly manifest?: NonNullable<InspectionReport<'claim-manifest'>> | undefined
}

/** An urgent failure alerts at once, and any other only when it recurs. */
export type WorkFailure = BackupFailure & { readonly isUrgent: boolean }

/** `notBefore` delays the retry, unless the spec changes from `revision`. */
export type ClaimFailure = WorkFailure & { readonly notBefore: Time; readonly revision: number }

/** The backup that is running, and its current order. */
export type ActiveBackup = {
  readonly claims: readonly string[]
  /** For the mode `stop`, its host. */
  readonly reserved: HostId | undefined
  order: string | null
  /** How much more it may upload. Negative once it has tried to exceed that. */
  roomBytes: number
}

export type TargetVersions = Map<string, readonly StoredFile[]>

/** A host's or a target's copy of a repository. `CopyState` explains the fields. */
export type RepositoryCopy = {
  contents: CopyContents | null
  returned: number | null
  synced: { readonly revision: number; readonly at: Time } | null
  /** The backups that it is known to have completely. */
  held: ReadonlySet<VolumeBackup>
  failure: WorkFailure | undefined
  isSyncing: boolean
  /** The repository's `receivedBytes` when its last attempt began. */
  startBytes: number
  /** Includes every file that it may have. Null while that isn't known. */
  files: ReadonlySet<string> | null
  /** For a host: the sizes of the files that it has once it has followed its last plan. */
  planned: Readonly<Record<string, number>> | null
  /** For a target: the versions of each file as it was listed then, with the coordinator's changes since. */
  listed: { readonly at: Time; readonly store: TargetStore; readonly versions: TargetVersions } | null
}

/**
 * What the coordinator knows about a cluster's volumes. Only `repository` and `bindings` are stored in the
 * database. `RepositoryState` explains the fields from `revision` to `isFetching`.
 */
export type ClusterVolumes = {
  repository: StoredRepository | null
  /** By `NAMESPACE/CLAIM`, newest first. Null until the records were read. */
  backups: ReadonlyMap<string, readonly VolumeBackup[]> | null
  revision: number
  additions: number
  checked: { readonly additions: number; readonly at: Time } | null
  damageRevision: number
  needsRepair: boolean
  incomplete: ReadonlySet<string>
  isPruning: boolean
  isFetching: boolean
  /** During a fetch, the snapshots of the listed backups whose data hasn't arrived. */
  unfetched: ReadonlySet<string>
  /** The files that were deleted on purpose and that a copy may still have, oldest first. */
  deleted: Set<string>
  /** By their file among the records. */
  readonly claimDeletions: Map<string, ClaimDeletion>
  /** By the key of the location. */
  readonly copies: Map<string, RepositoryCopy>
  /** The files that don't have their checksum, and the indexes that refer to missing packs. */
  readonly damaged: Set<string>
  /** Counts the files that were added since the start. */
  storedFiles: number
  /** Counts the bytes that have arrived since the start, also of unfinished files. */
  receivedBytes: number
  scrubbedAt: Time
  /** restic's key, once a file had to be authenticated. */
  masterKey: Promise<Readonly<Record<'encrypt' | 'k' | 'r', Buffer>>> | null
  /** Set from a failed check, repair, expiry or prune until the same kind of work succeeds. */
  maintenanceFailure: (WorkFailure & { readonly kind: WorkKind }) | undefined
  /** The cluster's one piece of work. `ended` never rejects. */
  work: { readonly kind: WorkKind; readonly ended: Promise<unknown> } | null
  /** The running work and copies, with their ages. */
  readonly watches: Set<Watch>
  /** The share of the coordinator's disk that is free. */
  freeShare: number

  /** Null until a server has reported them. */
  claims: ReadonlyMap<string, Claim> | null
  /** Since when this coordinator has known each claim's volume, by the PersistentVolume's name. */
  seenSince: ReadonlyMap<string, Time>
  bindings: readonly KnownBinding[]
  /** Set while a move keeps a workload stopped. `volume` is the first of its new volumes. */
  movePause: { readonly volume: string; readonly age: WorkAge } | null
  /** The PersistentVolumes whose host lacks their folder. */
  missingFolders: ReadonlySet<string>
  /** The last backup of each folder that a connected host still has, although its claim is now elsewhere. */
  oldFolders: readonly VolumeBackup[]
  hasStoppedWorkloads: boolean
  /** Set while a workload that a backup has stopped can't be started. */
  startFailure: BackupFailure | undefined
  read: { readonly at: Time; readonly error: string | null } | null
  reading: Promise<void> | null

  /** The claims whose backup a user has asked for, until an attempt has ended. */
  readonly requested: Set<string>
  readonly failures: Map<string, ClaimFailure>
  active: ActiveBackup | null
  /** When its last backup began. The cluster that has waited longest goes next. */
  lastBackupAt: Time
  /** When the other clusters' backups last took all of the coordinator's capacity. */
  crowdedOutAt: Time
}

/** By cluster UID. */
export const volumeStatesOf = defineFeatureState(() => new Map<string, ClusterVolumes>())

/** The `SpentBudgets` of all clusters, by host or `COORDINATOR_MACHINE`. */
export const spentBudgetsOf = defineFeatureState(() => new Map<string, Time>())

/** Returns a cluster's entry, which is created on first use. */
export const volumesOf = (state: FleetState, { uid }: { readonly uid: string }): ClusterVolumes =>
  volumeStatesOf(state).getOrInsertComputed(uid, () => ({
    repository: null,
    backups: null,
    revision: 0,
    additions: 0,
    checked: null,
    damageRevision: 0,
    needsRepair: false,
    incomplete: new Set(),
    deleted: new Set(),
    claimDeletions: new Map(),
    copies: new Map(),
    damaged: new Set(),
    storedFiles: 0,
    receivedBytes: 0,
    scrubbedAt: 0,
    masterKey: null,
    isPruning: false,
    isFetching: false,
    unfetched: new Set(),
    maintenanceFailure: undefined,
    work: null,
    watches: new Set(),
    freeShare: 1,
    claims: null,
    seenSince: new Map(),
    bindings: [],
    movePause: null,
    missingFolders: new Set(),
    oldFolders: [],
    hasStoppedWorkloads: false,
    startFailure: undefined,
    read: null,
    reading: null,
    requested: new Set(),
    failures: new Map(),
    active: null,
    lastBackupAt: 0,
    crowdedOutAt: 0,
  }))

export const repositoryCopyOf = ({ copies }: ClusterVolumes, key: string): RepositoryCopy =>
  copies.getOrInsertComputed(key, () => ({
    contents: null,
    returned: null,
    synced: null,
    held: new Set(),
    failure: undefined,
    isSyncing: false,
    startBytes: 0,
    files: null,
    planned: null,
    listed: null,
  }))

/**
 * Records damage in the repository. Every copy is then asked for the files that the coordinator lacks, and a
 * repair follows.
 */
export const markDamaged = (volumes: ClusterVolumes, file?: string): void => {
  if (file !== undefined && volumes.damaged.has(file)) return
  if (file !== undefined) volumes.damaged.add(file)
  volumes.needsRepair = true
  volumes.revision += 1
  volumes.damageRevision = volumes.revision
}

/**
 * Runs a piece of work once the cluster has no other volume work in progress. If the cluster is idle, the
 * work starts immediately.
 */
export const queueWork = async <T>(
  volumes: ClusterVolumes,
  kind: WorkKind,
  work: () => Promise<T>,
): Promise<T> => {
  while (volumes.work !== null) await volumes.work.ended
  const result = work().finally(() => (volumes.work = null))
  volumes.work = { kind, ended: Promise.allSettled([result]) }
  return result
}
