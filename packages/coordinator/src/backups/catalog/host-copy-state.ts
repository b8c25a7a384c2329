import { DAY_MS, type HostId, type Message, type Time } from '@drover/protocol'
import type { BackupManifest, SignedManifest } from '@drover/protocol/backups'
import type { SeriesPlacement } from '../../core/backups/place-copies.ts'
import type { CopyStanding } from '../../core/backups/deletion-rule.ts'
import { type BackupAttempts, countFailure, isRetryDue } from '../../core/backups/backoff.ts'
import { defineFeatureState } from '../../fleet/state/feature-state.ts'

/** After this many failures in a row, another host is preferred. */
const MAX_FAILURES = 3

/** A copy whose manifest this coordinator has verified. */
export type HeldCopy = SignedManifest & {
  /** The SHA-256 of the manifest's file. */
  readonly digest: string
  isDamaged: boolean
  /** When the copy was first listed or last challenged. */
  waitingSince: Time
  provedAt: Time | null
}

/**
 * The kind of work that failed. `policy` means that the host forbids all changes to its copies, and
 * `series/…` means adding a copy to that series.
 */
export type ProblemScope = 'policy' | 'read' | 'proof' | 'drop' | 'release' | `series/${string}`

export type CopyProblem = BackupAttempts & {
  readonly message: Message
  /** Trying again won't help soon. */
  readonly isLasting: boolean
}

/** A challenge that the host has answered. `proof` is null if it had no answer for this copy. */
export type ChallengeAnswer = { readonly path: string; readonly nonce: string; readonly proof: string | null }

/** What the coordinator knows about the copies on one host. It is rebuilt from the host after a start. */
export type CopyHolder = {
  /** By `backupPathOf`. */
  copies: ReadonlyMap<string, HeldCopy>
  /** The listed copies whose manifests haven't been read yet. */
  unread: readonly string[]
  /** The digests of the listed manifests that aren't this coordinator's. Those copies are left alone. */
  rejected: ReadonlySet<string>
  fingerprint: string | null
  release: string | null
  usedBytes: number
  /** Null until the host has listed its copies, and after it has failed to. */
  listedAt: Time | null
  nextListAt: Time
  nextChallengeAt: Time
  answers: readonly ChallengeAnswer[]
  /** When the host last failed to prove a copy that it listed. */
  caughtAt: Time | null
  openOrder: { readonly id: string; readonly scope: ProblemScope } | null
  readonly problems: Map<ProblemScope, CopyProblem>
}

/** Receives the body of a host's upload. */
export type CopyReceiver = (body: AsyncIterable<Uint8Array>) => Promise<void>

export type HostCopyState = {
  /** By series. It is null until the stored placement is loaded. */
  placements: ReadonlyMap<string, SeriesPlacement> | null
  /** The hosts on the coordinator's machine. */
  localHosts: ReadonlySet<HostId>
  /** Recognises the copies of deleted snapshots as of the last pass, for code that can't read the database. */
  isDeleted: (copy: BackupManifest) => boolean
  readonly holders: Map<HostId, CopyHolder>
  /** The copies that are being read back, by the `reader` of their order. */
  readonly receivers: Map<string, CopyReceiver>
  /** The paths of the files of this coordinator's release, by SHA-256. */
  readonly releaseFiles: Map<string, string>
}

export const hostCopyStateOf = defineFeatureState((): HostCopyState => ({
  placements: null,
  localHosts: new Set(),
  isDeleted: () => false,
  holders: new Map(),
  receivers: new Map(),
  releaseFiles: new Map(),
}))

/**
 * Returns whether a copy counts as intact. For a day after a host has failed a challenge, listing a copy
 * isn't enough: each copy counts only once it has passed a challenge.
 */
export const standingOf = ({ caughtAt }: CopyHolder, copy: HeldCopy, now: Time): CopyStanding => {
  if (copy.isDamaged) return 'damaged'
  const isSuspect = caughtAt !== null && now - caughtAt < DAY_MS
  return isSuspect && copy.provedAt === null ? 'unproved' : 'proved'
}

export const recordProblem = (
  { problems }: CopyHolder,
  scope: ProblemScope,
  problem: Omit<CopyProblem, 'failed'>,
): void => void problems.set(scope, { ...problem, ...countFailure(problems.get(scope), problem.at) })

const problemsIn = ({ problems }: CopyHolder, scopes: readonly ProblemScope[]): readonly CopyProblem[] =>
  scopes.flatMap((scope) => problems.get(scope) ?? [])

export const isBackingOff = (holder: CopyHolder, scopes: readonly ProblemScope[], now: Time): boolean =>
  problemsIn(holder, scopes).some((problem) => !isRetryDue('host', problem, now))

/** Returns the problems that keep a host from storing a series. */
export const problemsWithSeries = (holder: CopyHolder, series: string): readonly CopyProblem[] =>
  problemsIn(holder, ['proof', 'policy', 'read', `series/${series}`])

/** Whether another host should store a series instead. A host gets another chance after a day. */
export const isHolderFailing = (holder: CopyHolder | undefined, series: string, now: Time): boolean =>
  holder !== undefined &&
  problemsWithSeries(holder, series).some(
    ({ at, failed, isLasting }) => (isLasting || failed >= MAX_FAILURES) && now - at < DAY_MS,
  )
