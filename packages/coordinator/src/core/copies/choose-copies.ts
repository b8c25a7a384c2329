import {
  type HostId,
  isGoodSnapshot,
  type Ms,
  type Snapshot,
  type SnapshotFact,
  type Time,
} from '@drover/protocol'
import { isMisdated } from './misdated.ts'

/** How many automatic backups are kept when the spec has no snapshot schedule. */
export const KEPT_WITHOUT_SCHEDULE = 8
/** How long a backup is protected from pruning by newer backups that all come from a single other host. */
const WITHOUT_A_SECOND_WORD: Ms = 30 * 86_400_000

/** A snapshot on a reachable host. */
export type HeldSnapshot = { readonly host: HostId; readonly snapshot: SnapshotFact }

/**
 * The evidence that a snapshot is genuine: a user requested it (`asked`), two servers reported one for that
 * time (`shared`), or only its host reported it (`alone`).
 */
export type CopyWord = 'asked' | 'shared' | 'alone'

/** A stored backup. `from` is the host that uploaded it, or null if that is no longer known. */
export type KnownCopy = {
  readonly snapshot: Snapshot
  readonly since: Time
  readonly from: HostId | null
  readonly word: CopyWord
  /** When the backup was last read in full. Omitted if it hasn't been since the coordinator started. */
  readonly checkedAt?: Time
  /**
   * Why the integrity check failed. A damaged backup doesn't count as a backup, but its file stays until it
   * is replaced.
   */
  readonly damage?: string
}

/** The inputs that decide which backups are kept. */
export type Retention = {
  readonly now: Time
  /** How many automatic (not user-requested) backups to keep. */
  readonly keep: number
  readonly copies: readonly KnownCopy[]
}

/** The inputs for choosing which snapshots to back up. */
export type CopyInput = Retention & {
  readonly cluster: string
  readonly held: readonly HeldSnapshot[]
  /** The time on a host's own clock. */
  readonly clockOf: (host: HostId) => Time
  /** The names of the snapshots that users requested. */
  readonly asked: ReadonlySet<string>
  /** How many times in a row the host failed to upload this snapshot. */
  readonly failed: (one: HeldSnapshot) => number
}

const newestFirst = <T extends Pick<KnownCopy, 'snapshot'>>(all: readonly T[]): readonly T[] =>
  all.toSorted((a, b) => b.snapshot.at - a.snapshot.at)

/**
 * True if both snapshots belong to the same scheduled time. Every etcd server takes its own, and one backup
 * of them is enough.
 */
const isSameOccasion = (copy: Snapshot, { datastore, incarnation, token }: Snapshot): boolean =>
  datastore === 'etcd' &&
  copy.datastore === 'etcd' &&
  copy.incarnation === incarnation &&
  copy.token === token

/**
 * An intact backup is replaced by a snapshot of the same name only if the same host took that snapshot later.
 */
const mayTakePlace = (copy: KnownCopy | undefined, { host, snapshot }: HeldSnapshot): boolean =>
  copy === undefined ||
  copy.damage !== undefined ||
  ((copy.from ?? host) === host &&
    copy.snapshot.sha256 !== snapshot.sha256 &&
    copy.snapshot.at < snapshot.at &&
    !isSameOccasion(copy.snapshot, snapshot))

/**
 * A snapshot dated in the future by its own host's clock has an unknown age, and would be backed up again
 * after every pruning. It is backed up only if a user requested it or there is no other backup.
 */
const isWanted = (
  { cluster, copies, asked, clockOf }: CopyInput,
  { host, snapshot }: HeldSnapshot,
): boolean =>
  isGoodSnapshot(snapshot, cluster) &&
  (!isMisdated(snapshot, clockOf(host)) ||
    asked.has(snapshot.name) ||
    copies.every(({ damage }) => damage !== undefined))

/**
 * Picks one host to upload each snapshot name: the one with the fewest failures, then the one whose last
 * upload is oldest.
 */
const bringers = (input: CopyInput): readonly HeldSnapshot[] => {
  const { held, copies, failed } = input
  const byName = new Map(copies.map((copy) => [copy.snapshot.name, copy]))
  const lastBy = (host: HostId): Time =>
    Math.max(0, ...copies.filter(({ from }) => from === host).map(({ snapshot }) => snapshot.at))
  const chosen = new Map<string, HeldSnapshot>()
  for (const one of held) {
    const { name } = one.snapshot
    if (!isWanted(input, one) || !mayTakePlace(byName.get(name), one)) continue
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

const hasWrongDate = ({ snapshot, since }: KnownCopy): boolean => isMisdated(snapshot, since)

/**
 * Returns the intact backups newer than `one`, from a list sorted newest first. A misdated backup never
 * counts against a correctly dated one, and is older than those that arrived after it.
 */
const newerThan = (one: KnownCopy, sorted: readonly KnownCopy[]): readonly KnownCopy[] => {
  const place = sorted.indexOf(one)
  return sorted.filter((other, index) => {
    if (other.damage !== undefined) return false
    if (hasWrongDate(other) === hasWrongDate(one)) return index < place
    return hasWrongDate(one) && other.since > one.since
  })
}

/**
 * Drops each automatic backup that has at least `keep` newer ones. During the grace period, the other host
 * with the most newer backups doesn't count, so one host can't displace the rest.
 */
const worthKeeping = <T extends KnownCopy>(all: readonly T[], { keep, now }: Retention): readonly T[] => {
  const counted = newestFirst(all.filter(({ word }) => word !== 'asked'))
  const isSpare = (one: T): boolean => {
    const newer = newerThan(one, counted)
    const byOthers = new Map<HostId | null, number>()
    for (const { from } of newer) if (from !== one.from) byOthers.set(from, (byOthers.get(from) ?? 0) + 1)
    const oneWord = now - one.since < WITHOUT_A_SECOND_WORD ? Math.max(0, ...byOthers.values()) : 0
    return newer.length - oneWord >= keep
  }
  return newestFirst(all.filter((one) => one.word === 'asked' || !isSpare(one)))
}

/** Returns the snapshots to back up, newest first, each with the host that should upload it. */
export const missingCopies = (input: CopyInput): readonly HeldSnapshot[] => {
  const coming = bringers(input).map((held) => ({
    held,
    snapshot: held.snapshot,
    since: input.now,
    from: held.host,
    word: input.asked.has(held.snapshot.name) ? ('asked' as const) : ('alone' as const),
  }))
  const names = new Set(coming.map(({ snapshot }) => snapshot.name))
  const staying = input.copies
    .filter(({ snapshot }) => !names.has(snapshot.name))
    .map((copy) => ({ ...copy, held: null }))
  return worthKeeping([...staying, ...coming], input).flatMap(({ held }) => (held === null ? [] : [held]))
}

/**
 * Returns the backups that newer backups have superseded. A snapshot that isn't backed up yet supersedes
 * nothing.
 */
export const spareCopies = (input: Retention): readonly KnownCopy[] => {
  const worth = new Set(worthKeeping(input.copies, input))
  return input.copies.filter((copy) => !worth.has(copy))
}

/**
 * The number of consecutive failures to back up a snapshot, and the time that the retry delay counts from.
 */
export type CopyTries = { readonly failed: number; readonly at: Time }

const PAUSES: readonly Ms[] = [60_000, 300_000, 900_000, 3_600_000]

/** True when a failed backup should be retried: after 1, 5 and 15 minutes, then every hour. */
export const mayTry = (tries: CopyTries | undefined, now: Time): boolean =>
  tries === undefined || now - tries.at >= (PAUSES[Math.min(tries.failed, PAUSES.length) - 1] ?? 0)

/**
 * A host's refusal to upload backups, with its reason and retry state. It applies to all of that host's
 * snapshots.
 */
export type CopyRefusal = CopyTries & { readonly message: string }

const HOUR: Ms = 3_600_000
const REFUSED: readonly Ms[] = [HOUR, 4 * HOUR, 12 * HOUR, 24 * HOUR]

/** True when a host that refused to upload should be asked again: after 1, 4 and 12 hours, then every day. */
export const mayAsk = (refusal: CopyRefusal | undefined, now: Time): boolean =>
  refusal === undefined || now - refusal.at >= (REFUSED[Math.min(refusal.failed, REFUSED.length) - 1] ?? 0)
