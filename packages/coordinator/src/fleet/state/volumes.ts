import type { HostId, Time } from '@drover/protocol'
import type { BackupMode, Claim, ClaimTemplate, PodCommand } from '@drover/protocol/volumes'
import type { BackupFailure } from '../../core/backups/backoff.ts'
import type { StoredRepository } from '../../store/setting-values.ts'

export const VOLUMES_TASK = 'back-up-volumes'

/** A complete backup of one claim. `file` is its record in the repository. */
export type VolumeBackup = {
  readonly file: string
  readonly snapshot: string
  /** When it began, by the coordinator's clock. */
  readonly at: Time
  readonly claim: ClaimTemplate
  readonly claimUid: string
  readonly volume: string
  readonly isRestoredVolume: boolean
  readonly host: HostId
  readonly hostName: string
  readonly mode: BackupMode
  /** The command that reads a dump. */
  readonly load: PodCommand | null
  readonly bytes: number
  readonly addedBytes: number
  readonly database: string | null
}

/** A host's or a target's copy of a repository. */
export type RepositoryCopy = {
  /** The repository's revision that it last had, and when. Null until it was compared since the start. */
  synced: { readonly revision: number; readonly at: Time } | null
  failure: BackupFailure | undefined
  isSyncing: boolean
}

/** What the coordinator knows about a cluster's volumes. Only `repository` is stored in the database. */
export type ClusterVolumes = {
  repository: StoredRepository | null
  /** By `NAMESPACE/CLAIM`, newest first. Null until the records were read. */
  backups: ReadonlyMap<string, readonly VolumeBackup[]> | null
  /** Counts the changes of the repository that its copies need. */
  revision: number
  /** By the key of the location. */
  readonly copies: Map<string, RepositoryCopy>
  /** The files that don't have their checksum. */
  readonly damaged: Set<string>
  scrubbedAt: Time
  isPruning: boolean
  pruneFailure: BackupFailure | undefined
  /** The share of the coordinator's disk that is free. */
  freeShare: number

  /** Null until a server has reported them. */
  claims: ReadonlyMap<string, Claim> | null
  /** The PersistentVolumes whose host lacks their folder. */
  missingFolders: ReadonlySet<string>
  hasStoppedWorkloads: boolean
  /** Set while a workload that a backup has stopped can't be started. */
  startFailure: BackupFailure | undefined
  read: { readonly at: Time; readonly error: string | null } | null
  reading: Promise<void> | null

  /** The claims whose backup a user has asked for, until an attempt has ended. */
  readonly requested: Set<string>
  readonly failures: Map<string, BackupFailure & { readonly isDiskFull: boolean }>
  /** The claim that is being backed up, and its current order. */
  active: { readonly claim: string; order: string | null } | null
}

/** Returns a cluster's entry, which is created on first use. */
export const volumesOf = (
  { volumes }: { readonly volumes: Map<string, ClusterVolumes> },
  { uid }: { readonly uid: string },
): ClusterVolumes => {
  const entry = volumes.get(uid) ?? {
    repository: null,
    backups: null,
    revision: 0,
    copies: new Map(),
    damaged: new Set(),
    scrubbedAt: 0,
    isPruning: false,
    pruneFailure: undefined,
    freeShare: 1,
    claims: null,
    missingFolders: new Set(),
    hasStoppedWorkloads: false,
    startFailure: undefined,
    read: null,
    reading: null,
    requested: new Set(),
    failures: new Map(),
    active: null,
  }
  volumes.set(uid, entry)
  return entry
}

export const repositoryCopyOf = ({ copies }: ClusterVolumes, key: string): RepositoryCopy => {
  const copy = copies.get(key) ?? { synced: null, failure: undefined, isSyncing: false }
  copies.set(key, copy)
  return copy
}
