// The stored records that `setting-table.ts` validates.
import type { Condition, HostId, Time } from '@drover/protocol'
import type { DrillResult } from '@drover/protocol/backups'
import type { PersonalKubeconfig } from '@drover/protocol/kubeconfig'
import type { EpochStatement } from '@drover/protocol/wire'

/**
 * The properties of a host that are compared after a database restore, as text by display name. A missing
 * value means "none".
 */
export type HostSummary = Readonly<Record<string, string>>

/** Records the last time that the coordinator found its database to be an older backup. */
export type DatabaseRestoreRecord = {
  readonly since: Time
  /**
   * The host whose handshake showed that the database is outdated, or null if the database file was marked as
   * a backup.
   */
  readonly detectedBy: string | null
  /**
   * The highest coordinator start counter (epoch) that a host has seen, from another coordinator or an
   * earlier start of this one.
   */
  readonly epochSeen: number
  /** The hosts as the backup has them. Emptied when the restore is confirmed. */
  readonly hosts: Readonly<Record<string, HostSummary>>
  /** What hosts had reported when a recovery began to change them. */
  readonly reported?: Readonly<Record<string, HostSummary>>
  readonly confirmed: { readonly by: string; readonly at: Time } | null
}

/** The servers of a cluster that haven't accepted a recovered coordinator, and how many of them still must. */
export type AwaitedServers = { readonly servers: readonly HostId[]; readonly needed: number }

/** Records that this coordinator has taken over from another, by a recovery or a promotion. */
export type TakeoverRecord = {
  readonly at: Time
  /** The URLs at which the other coordinator may still be running. */
  readonly previous: readonly string[]
  /** The clusters that must not be changed yet, by name. Null until the first start after the takeover. */
  readonly awaited: Readonly<Record<string, AwaitedServers>> | null
}

/** The coordinator that has taken over from this one. `endpoints` is empty if its addresses aren't known. */
export type SupersededRecord = EpochStatement & { readonly at: Time }

export type DrillRecord = {
  readonly last: DrillResult
  readonly lastProved: DrillResult | null
  /** The last failed drill. Only a drill that passes clears this field; a skipped drill doesn't. */
  readonly unresolved?: DrillResult
}

/** A sample's time in milliseconds, and the free space on k3s's data disk in MB. */
export type FreeSpaceSample = readonly [at: Time, freeMb: number, sizeMb?: number | undefined]

/**
 * The record of a personal kubeconfig. It exists from the request until the kubeconfig has expired and its
 * role binding has been removed.
 */
export type KubeconfigRecord = Omit<PersonalKubeconfig, 'cluster' | 'kubernetesUser' | 'state'> & {
  /** The ID of the API token that it was issued with. */
  readonly token: string
  /**
   * The cluster incarnations in which the kubeconfig's role binding was last seen and was removed. A restore
   * starts a new incarnation, and may delete the binding or bring it back. `boundIn` is null until the
   * kubeconfig has been issued.
   */
  readonly boundIn: number | null
  readonly removedIn: number | null
  /** The certificate request of an everyday kubeconfig, with which it is bound again after a restore. */
  readonly csr?: string
}

/** An operator's choice not to be alerted about a condition. Without a host, it covers all members. */
export type Mute = NonNullable<Condition['muted']> & {
  readonly type: Condition['type']
  readonly host: HostId | null
}

export const isMuteInForce = ({ until }: Mute, wallTime: number): boolean =>
  until === null || until > wallTime

/**
 * The newest release of one minor version, in a channel or in the cache. After a failed lookup, `release`
 * keeps its previous value.
 */
export type ReleaseOffer = {
  readonly release: { readonly version: string; readonly since: number } | null
  readonly failure: { readonly url: string; readonly why: string; readonly since: number } | null
}

/**
 * A cluster's restic repository. `config` and `key` hold, in base64, the two files that are needed to decrypt
 * the rest of the repository.
 */
export type StoredRepository = {
  /** The name of the repository's folder, on the coordinator and in every copy. */
  readonly name: string
  readonly config: string
  readonly key: string
  /** The hosts that may have a copy. */
  readonly holders: readonly HostId[]
  readonly prunedAt: Time
  /** Repositories from before 0.24.0 lack it. */
  readonly createdAt?: Time
}
