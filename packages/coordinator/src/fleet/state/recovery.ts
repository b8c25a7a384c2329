import { type Finding, type HostId, createMessage, type Time } from '@drover/protocol'
import type { EpochStatement } from '@drover/protocol/wire'

/** The key of {@link DatabaseRestoreRecord} in the `setting` table. */
export const DB_RESTORE_SETTING_KEY = 'restore'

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
  readonly confirmed: { readonly by: string; readonly at: Time } | null
}

/** The last attempt to read the tokens of a cluster from one of its servers. */
export type TokenReadAttempt = {
  readonly order: string
  readonly host: HostId
  readonly at: Time
  readonly count: number
  /** The outcome of reading the tokens, or null while the server hasn't answered. */
  readonly result: 'taken' | { readonly error: string } | null
}

/** The keys in the `setting` table of the {@link RecoveryState} fields with the same names. */
export const TAKEOVER_SETTING_KEYS = {
  takeover: 'takeover',
  superseded: 'superseded',
  holderUrls: 'holder-urls',
} as const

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

/** The state of recovery from a database restore or a takeover. The maps aren't stored. */
export type RecoveryState = {
  restore: DatabaseRestoreRecord | null
  /** The last attempt to read each cluster's k3s tokens from a server, by cluster name. */
  readonly tokenReads: Map<string, TokenReadAttempt>
  takeover: TakeoverRecord | null
  superseded: SupersededRecord | null
  /** The URLs at which the hosts that hold the coordinator's backups would serve a recovered one. */
  holderUrls: readonly string[]
  /** The ID of the last order that was sent to a server only to raise its epoch. */
  readonly epochOrders: Map<HostId, string>
  /** When each host that belongs with another coordinator was last let in. */
  readonly redirects: Map<HostId, Time>
}

export const emptyRecoveryState = (): RecoveryState => ({
  restore: null,
  tokenReads: new Map(),
  takeover: null,
  superseded: null,
  holderUrls: [],
  epochOrders: new Map(),
  redirects: new Map(),
})

/** True once another coordinator has taken over. This one must then change no host and no backup. */
export const isSuperseded = ({ recovery }: { readonly recovery: RecoveryState }): boolean =>
  recovery.superseded !== null

/** Returns the finding that this coordinator is superseded, or an empty list. */
export const findSuperseded = ({ recovery }: { readonly recovery: RecoveryState }): readonly Finding[] => {
  if (recovery.superseded === null) return []
  const address = recovery.superseded.endpoints.join(', ') || 'an unknown address'
  return [{ level: 'asks', said: createMessage('finding.superseded', { address }), on: [] }]
}

/** True from a restore of the coordinator's database until an admin confirms it. */
export const isDbRestoreUnconfirmed = ({ recovery }: { readonly recovery: RecoveryState }): boolean =>
  recovery.restore?.confirmed === null

/**
 * While a database restore is unconfirmed, returns a finding that names the command to confirm it. Otherwise
 * returns an empty list.
 */
export const findUnconfirmedDbRestore = (state: { readonly recovery: RecoveryState }): readonly Finding[] =>
  isDbRestoreUnconfirmed(state)
    ? [{ level: 'asks', said: createMessage('finding.restore-unconfirmed'), on: [] }]
    : []
