import {
  type HostId,
  isRestorableSnapshot,
  type Snapshot,
  type SnapshotFact,
  type Time,
} from '@drover/protocol'
import type { RetentionReason, SignedManifest } from '@drover/protocol/backups'
import { applyRetention, isSnapshotFutureDated, type RetentionInput } from './retention.ts'

/** A snapshot on a reachable host. */
export type HostSnapshot = { readonly host: HostId; readonly snapshot: SnapshotFact }

/**
 * Why a snapshot is trusted: a user requested it (`asked`), two servers reported a snapshot for the same time
 * (`shared`), or only its own host reported it (`alone`).
 */
export type BackupProvenance = 'asked' | 'shared' | 'alone'

/** A stored backup. `from` is the host that uploaded it, or null if that is no longer known. */
export type CachedBackup = {
  readonly snapshot: Snapshot
  readonly since: Time
  readonly from: HostId | null
  readonly word: BackupProvenance
  /** Omitted for a backup in the format of Drover 0.4 and earlier. */
  readonly archive?: SignedManifest & { readonly path: string }
  /** The backup's file in that older format. It stays beside the archive for a while, for a rollback. */
  readonly legacyPath?: string
  /** Set once the archive is known to lack the server token, which the coordinator didn't have. */
  readonly lacksToken?: boolean
  /** When the backup was last read in full. Omitted if it hasn't been since the coordinator started. */
  readonly checkedAt?: Time
  /**
   * Why the integrity check failed. A damaged backup doesn't count as a backup, but its file stays until it
   * is replaced.
   */
  readonly damage?: string
}

/** The inputs that decide which backups are kept. */
export type BackupRetention = RetentionInput & { readonly backups: readonly CachedBackup[] }

/** The inputs for choosing which snapshots to back up. */
export type BackupSelectionInput = BackupRetention & {
  readonly cluster: string
  readonly held: readonly HostSnapshot[]
  /** The time on a host's own clock. */
  readonly clockOf: (host: HostId) => Time
  /** The names of the snapshots that users requested. */
  readonly asked: ReadonlySet<string>
  /** How many times in a row the host failed to upload this snapshot. */
  readonly failed: (one: HostSnapshot) => number
}

const newestFirst = <T extends Pick<CachedBackup, 'snapshot'>>(all: readonly T[]): readonly T[] =>
  all.toSorted((a, b) => b.snapshot.at - a.snapshot.at)

/**
 * True if two snapshots of the same name belong to the same scheduled time. Every etcd server takes its own
 * snapshot at that time, and only one of those snapshots needs a backup.
 */
const isSameScheduledSnapshot = (backup: Snapshot, { datastore, incarnation, token }: Snapshot): boolean =>
  datastore === 'etcd' &&
  backup.datastore === 'etcd' &&
  backup.incarnation === incarnation &&
  backup.token === token

/**
 * True if a snapshot may be stored under its name. It replaces an intact backup of that name only if it is
 * newer and from the same host.
 */
const mayReplace = (backup: CachedBackup | undefined, { host, snapshot }: HostSnapshot): boolean =>
  backup === undefined ||
  backup.damage !== undefined ||
  ((backup.from ?? host) === host &&
    backup.snapshot.sha256 !== snapshot.sha256 &&
    backup.snapshot.at < snapshot.at &&
    !isSameScheduledSnapshot(backup.snapshot, snapshot))

/**
 * True if a snapshot is worth backing up. A snapshot dated in the future by its host's own clock has an
 * unknown age, and would be uploaded again after every pruning. Such a snapshot qualifies only if a user
 * requested it or no intact backup exists.
 */
const isWanted = (
  { cluster, backups, asked, clockOf }: BackupSelectionInput,
  { host, snapshot }: HostSnapshot,
): boolean =>
  isRestorableSnapshot(snapshot, cluster) &&
  (!isSnapshotFutureDated(snapshot, clockOf(host)) ||
    asked.has(snapshot.name) ||
    backups.every(({ damage }) => damage !== undefined))

/**
 * Picks one host to upload each snapshot name: the one with the fewest failures, then the one whose last
 * upload is oldest.
 */
const chooseSources = (input: BackupSelectionInput): readonly HostSnapshot[] => {
  const { held, backups, failed } = input
  const byName = new Map(backups.map((backup) => [backup.snapshot.name, backup]))
  const lastBy = (host: HostId): Time =>
    Math.max(0, ...backups.filter(({ from }) => from === host).map(({ snapshot }) => snapshot.at))
  const chosen = new Map<string, HostSnapshot>()
  for (const one of held) {
    const { name } = one.snapshot
    if (!isWanted(input, one) || !mayReplace(byName.get(name), one)) continue
    const other = chosen.get(name)
    const order =
      other === undefined
        ? -1
        : failed(one) - failed(other) ||
          lastBy(one.host) - lastBy(other.host) ||
          other.snapshot.at - one.snapshot.at
    if (order < 0) chosen.set(name, one)
  }
  return [...chosen.values()]
}

/** Returns the backups that are kept, with the reasons. */
export const retainedBackups = <T extends CachedBackup>(
  backups: readonly T[],
  input: RetentionInput,
): ReadonlyMap<T, readonly RetentionReason[]> => {
  const items = backups.map((backup) => ({
    backup,
    at: backup.snapshot.at,
    since: backup.since,
    from: backup.from,
    isDamaged: backup.damage !== undefined,
    isRequested: backup.word === 'asked',
  }))
  return new Map([...applyRetention(items, input)].map(([{ backup }, reasons]) => [backup, reasons]))
}

/** Returns the snapshots to back up, newest first, each with the host that should upload it. */
export const snapshotsToBackUp = (input: BackupSelectionInput): readonly HostSnapshot[] => {
  const incoming = chooseSources(input).map((held) => ({
    held,
    snapshot: held.snapshot,
    since: input.now,
    from: held.host,
    word: input.asked.has(held.snapshot.name) ? ('asked' as const) : ('alone' as const),
  }))
  const names = new Set(incoming.map(({ snapshot }) => snapshot.name))
  const staying = input.backups
    .filter(({ snapshot }) => !names.has(snapshot.name))
    .map((backup) => ({ ...backup, held: null }))
  // `recentDays` is 0 because every new upload counts as recent. That rule alone must not justify an upload.
  const retained = retainedBackups([...staying, ...incoming], { ...input, recentDays: 0, grace: null })
  return newestFirst([...retained.keys()]).flatMap(({ held }) => (held === null ? [] : [held]))
}
