import { DAY_MS, HOUR_MS, type Time } from '@drover/protocol'
import type { RetentionPolicy } from '@drover/protocol/backups'
import type { BackupMode } from '@drover/protocol/volumes'
import { type BackupAttempts, isRetryDue } from '../backups/backoff.ts'
import { mayDeleteCopy } from '../backups/deletion-rule.ts'
import type { GracePeriod } from '../backups/grace-period.ts'
import {
  type CopiesInput,
  type CopyAction,
  copyActionOf,
  type CopyState,
  hasReturnedAll,
  isChecked,
  isRemovalDue,
  ownStandingOf,
} from './copies.ts'
import { expiredBackupsOf } from './expiry.ts'
import type { BackupRecord } from './backup-record.ts'
import { withoutKeptSets } from './backup-sets.ts'

/** A claim that exists or has backups. */
export type ClaimState<B extends BackupRecord = BackupRecord> = {
  readonly name: string
  /** All its backups, newest first. */
  readonly history: readonly B[]
  readonly mode: BackupMode
  /** Null if the spec doesn't back it up. */
  readonly retention: RetentionPolicy | null
  /** Null if it gets no scheduled backups. */
  readonly dueAt: Time | null
  readonly isRequested: boolean
  /** Its backups wait for a move or a restore of volumes. */
  readonly isHeld?: boolean
  /** The claim's failed attempts. Only a request starts another one before `notBefore`. */
  readonly failure: (BackupAttempts & { readonly notBefore: Time }) | undefined
  /** The host that has the claim's folder, and whether a copy or a drill occupies that host's queue. */
  readonly host: { readonly id: string; readonly isBusy: boolean } | null
}

/** The state of one cluster's volumes. */
export type VolumeInput<B extends BackupRecord, C extends HostedCopy> = CopiesInput<C> & {
  readonly claims: readonly ClaimState<B>[]
  readonly grace: GracePeriod | null
  /** The snapshots that an open restore needs. */
  readonly needed: ReadonlySet<string>
  /** Which work may begin. A cluster does one piece at a time, and some are limited for the whole fleet. */
  readonly may: Readonly<Record<'backUp' | 'followSchedule' | 'stopWorkloads' | 'maintain', boolean>>
  /** Null before the first backup has created the repository. */
  readonly maintenance: {
    readonly prunedAt: Time
    readonly isDiskLow: boolean
    readonly failure: BackupAttempts | undefined
    /** A host has an open order for the repository. */
    readonly isInUse: boolean
  } | null
}

export type HostedCopy = CopyState & { readonly host: string | null }
type Input = VolumeInput<BackupRecord, HostedCopy>

export type VolumeWork<B> =
  | { readonly kind: 'backup'; readonly claim: string }
  | { readonly kind: 'expire'; readonly backups: readonly B[] }
  | { readonly kind: 'check' | 'repair' | 'prune' }

type VolumeDecision<B, C> = {
  readonly work: VolumeWork<B> | null
  readonly syncs: readonly { readonly copy: C; readonly action: CopyAction }[]
}

/** Returns the claims that wait for a backup: the requested ones, and then the longest overdue. */
const waitingClaimsOf = ({ claims, may, now, repository }: Input): readonly ClaimState[] => {
  // A backup would refer to the data that is missing.
  if (!may.backUp || repository.needsRepair || repository.isFetching) return []
  const isDue = ({ mode, dueAt, failure }: ClaimState): boolean =>
    dueAt !== null &&
    (mode !== 'stop' || may.stopWorkloads) &&
    (failure?.notBefore ?? 0) <= now &&
    (dueAt <= now || failure !== undefined) &&
    isRetryDue('coordinator', failure, now)
  const due = may.followSchedule ? claims.filter(isDue) : []
  return [
    ...claims.filter(({ isRequested }) => isRequested),
    ...due.toSorted((a, b) => (a.dueAt ?? 0) - (b.dueAt ?? 0)),
  ].filter(({ isHeld }) => isHeld !== true)
}

const isIdle = ({ copies, maintenance }: Input): boolean =>
  copies !== null && maintenance?.isInUse === false && copies.every(({ isSyncing }) => !isSyncing)

const isPruneTime = ({ maintenance, now }: Input): boolean =>
  maintenance !== null && Math.abs(now - maintenance.prunedAt) >= (maintenance.isDiskLow ? HOUR_MS : DAY_MS)

/**
 * While copies are still sending lost files back, restic would treat those files as garbage, and their
 * deletion would spread to the copies. A prune therefore waits until every known copy has sent its files
 * back, even a copy that is unreachable or no longer chosen.
 */
const isPruneDue = (input: Input): boolean => {
  const { repository, copies, mayDelete } = input
  return (
    mayDelete &&
    isPruneTime(input) &&
    isIdle(input) &&
    repository.incomplete.size === 0 &&
    (copies ?? []).every((copy) => hasReturnedAll(repository, copy))
  )
}

/** A repair deletes no data, so it waits only for the copies that can return the intact files now. */
const isRepairDue = (input: Input): boolean =>
  isIdle(input) &&
  (input.copies ?? []).every(
    (copy) => hasReturnedAll(input.repository, copy) || !copy.isReachable || copy.failure !== undefined,
  )

const deletionOf = <B>(input: Input, expired: readonly B[]): VolumeWork<B> | null => {
  if (expired.length > 0) return { kind: 'expire', backups: expired }
  return isPruneDue(input) ? { kind: 'prune' } : null
}

/**
 * A check is due after every change, before any deletion, and daily. It waits for a copy that is returning
 * files.
 */
const isCheckDue = (input: Input, isDeletionDue: boolean): boolean => {
  const { repository } = input
  const copies = input.copies ?? []
  if (copies.some((copy) => copy.isSyncing && !hasReturnedAll(repository, copy))) return false
  const isOld = Math.abs(input.now - (repository.checked?.at ?? 0)) >= DAY_MS
  return !isChecked(repository) || isOld || isDeletionDue || copies.some((copy) => isRemovalDue(input, copy))
}

const maintenanceOf = <B>(input: Input, expired: readonly B[]): VolumeWork<B> | null => {
  const { repository, maintenance, may, now } = input
  if (maintenance === null || !may.maintain || !isRetryDue('coordinator', maintenance.failure, now))
    return null
  if (repository.needsRepair) return isRepairDue(input) ? { kind: 'repair' } : null
  const deletion = deletionOf(input, expired)
  if (mayDeleteCopy([[ownStandingOf(input)]])) return deletion
  return isCheckDue(input, deletion !== null) ? { kind: 'check' } : null
}

const expiredOf = <B extends BackupRecord>(input: VolumeInput<B, HostedCopy>): readonly B[] => {
  const { claims, grace, now, repository, needed, mayDelete } = input
  const expired = (mayDelete ? claims : [])
    .flatMap(({ history, retention }) =>
      expiredBackupsOf(history, { retention, grace, now, incomplete: repository.incomplete }),
    )
    .filter(({ snapshot }) => !needed.has(snapshot))
  return withoutKeptSets(
    expired,
    claims.flatMap(({ history }) => history),
  )
}

const workOf = <B extends BackupRecord>(
  input: VolumeInput<B, HostedCopy>,
  next: ClaimState | undefined,
): VolumeWork<B> | null => {
  const expired = expiredOf(input)
  const maintenance = maintenanceOf(input, expired)
  if (next === undefined) return maintenance
  // Maintenance waits for the end of a round of backups, so that one check covers them all. A due prune goes
  // first, because it may make room for the backups.
  const isNextRound = expired.some((backup) => next.history.includes(backup))
  const first = isNextRound || isPruneDue(input) ? maintenance : null
  return first ?? { kind: 'backup', claim: next.name }
}

/**
 * Decides the next backup, check, repair, expiry or prune of a cluster's volumes, and which copies are
 * synchronised meanwhile. Nothing is deleted unless a check has just found the remaining backups complete.
 */
export const decideVolumeWork = <B extends BackupRecord, C extends HostedCopy>(
  input: VolumeInput<B, C>,
): VolumeDecision<B, C> => {
  const waiting = waitingClaimsOf(input)
  // A workload is stopped only once its backup can begin, and its host gets no new copy until then.
  const next = waiting.find(({ mode, host }) => mode !== 'stop' || host?.isBusy !== true)
  const reserved = new Set(waiting.flatMap(({ mode, host }) => (mode === 'stop' ? (host?.id ?? []) : [])))
  const work = input.repository.isFetching ? null : workOf(input, next)
  if (work?.kind === 'prune' || work?.kind === 'repair') return { work, syncs: [] }
  const syncs = (input.copies ?? []).flatMap((copy) => {
    const action = copy.host !== null && reserved.has(copy.host) ? null : copyActionOf(input, copy)
    return action === null ? [] : [{ copy, action }]
  })
  return { work, syncs }
}
