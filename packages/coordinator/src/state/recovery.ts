import { type Finding, type HostId, createMessage, type Time } from '@drover/protocol'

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

/** The state of recovery from a database restore. Only `restore` is stored. */
export type RecoveryState = {
  restore: DatabaseRestoreRecord | null
  /** The last attempt to read each cluster's k3s tokens from a server, by cluster name. */
  readonly tokenReads: Map<string, TokenReadAttempt>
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
