import type { Ms, Time } from '@drover/protocol'
import type { OtherFiles } from '@drover/protocol/inspections'
import type { BackupMode, Omissions, PauseResult } from '@drover/protocol/volumes'

/** What a backup's record says about its size. */
export type SizeStamp = {
  /**
   * Shared by backups whose size was compared with the earlier backups', and found plausible or accepted.
   * Backups without a shared lineage are compared when the history is read, because a copy can send back
   * older backups at any time.
   */
  readonly lineage?: string
  /** It is suspicious because of several smaller losses, so the last full backup has lost data too. */
  readonly isGradualLoss?: true
  /** An admin has accepted its size, so later backups aren't compared with earlier ones. */
  readonly isAccepted?: true
  /** The volume is back at a usual size. The far larger backup before that stays until this `elapsedMs`. */
  readonly peak?: { readonly snapshot: string; readonly until: Ms }
}

/** What a backup's record says about its place in the history. Records from before 0.17.0 have none of it. */
export type HistoryStamp = SizeStamp & {
  /** The coordinator's epoch, which rises with each start, takeover and restore. */
  readonly epoch?: number
  readonly counter?: number
  /** The age of the history. A jump of the clock adds at most a day. */
  readonly elapsedMs?: Ms
  /** Counts the inconsistent backups in a row, up to this one. */
  readonly inconsistentCount?: number
}

/** What a backup's record says about the budgets of the disks that it has written to. */
export type BudgetStamp = {
  /** The largest share of a day that it has spent on one disk. */
  readonly costMs: Ms
  readonly spentUntil: Readonly<Record<string, Time>>
}

/** One backup of a claim. */
export type BackupRecord = HistoryStamp & {
  readonly snapshot: string
  /** When it began, by the coordinator's clock. */
  readonly at: Time
  readonly claimUid: string
  readonly volume: string
  readonly mode: BackupMode
  readonly bytes: number
  /** The database whose files the volume seemed to hold. */
  readonly database?: string | null
  /** What the volume had besides that database. Records from before 0.32.0 lack it. */
  readonly otherFiles?: OtherFiles | undefined
  /** It was made on request, while none was due. Records from before 0.24.0 count as scheduled. */
  readonly isRequested?: boolean
  /** Only the claim's own schedule has called for it, and not that of all volumes. */
  readonly isExtra?: boolean
  /** Set if its pods were to be paused. With an obstacle, its mode is `live`. */
  readonly pause?: PauseResult | undefined
  /** Records from before 0.40.0 lack it. */
  readonly budget?: BudgetStamp
  readonly omit?: Omissions | undefined
  /** Set if other claims were backed up with it. `claims` has them all. */
  readonly set?: { readonly id: string; readonly claims: readonly string[] } | undefined
  /** What was rewritten while its set was read, or null. Absent if the files weren't watched. */
  readonly rewritten?: string | null | undefined
  readonly outsideDatabase?: { readonly database: string; readonly folder: string } | undefined
}
