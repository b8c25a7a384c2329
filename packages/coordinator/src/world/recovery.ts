import { type Finding, type HostId, say, type Time } from '@drover/protocol'

/** The key of {@link RestoreRecord} in the `setting` table. */
export const RESTORE_SETTING = 'restore'

/** What is compared of a host, as text, by the name that people see. A value that is absent is "none". */
export type HostSummary = Readonly<Record<string, string>>

/** The last time that the coordinator found its database to be an older copy. */
export type RestoreRecord = {
  readonly since: Time
  /** The host that showed it; null for a file that is marked as a backup. */
  readonly detectedBy: string | null
  /** The highest epoch in which another coordinator, or an earlier life of this one, gave orders. */
  readonly epochSeen: number
  /** The hosts as the backup has them. Emptied by the confirmation. */
  readonly hosts: Readonly<Record<string, HostSummary>>
  readonly confirmed: { readonly by: string; readonly at: Time } | null
}

/** The last attempt to read the tokens of a cluster from one of its servers. */
export type TokenRead = {
  readonly order: string
  readonly host: HostId
  readonly at: Time
  /** Attempts so far. */
  readonly count: number
  /** Null while the order is open. */
  readonly result: 'taken' | { readonly error: string } | null
}

/** What the coordinator knows about being restored. Only `restore` is stored. */
export type RecoveryState = {
  restore: RestoreRecord | null
  /** By cluster name. */
  readonly tokenReads: Map<string, TokenRead>
}

/** True from a restore of the coordinator's database until an admin confirms it. */
export const isHeldAfterRestore = ({ recovery }: { readonly recovery: RecoveryState }): boolean =>
  recovery.restore?.confirmed === null

/** The finding that names the command which ends the hold; none without a hold. */
export const findRestoreHold = (world: { readonly recovery: RecoveryState }): readonly Finding[] =>
  isHeldAfterRestore(world) ? [{ level: 'asks', said: say('finding.restore-unconfirmed'), on: [] }] : []
