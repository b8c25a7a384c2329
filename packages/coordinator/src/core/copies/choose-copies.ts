import {
  type HostId,
  isGoodSnapshot,
  type Ms,
  type Snapshot,
  type SnapshotFact,
  type Time,
} from '@drover/protocol'
import { isMisdated } from './misdated.ts'

/** Copies of what nobody asked for that stay where the spec has no schedule that says how many. */
export const KEPT_WITHOUT_SCHEDULE = 8
/** How long a copy stays although all that are newer come from one other host. */
const WITHOUT_A_SECOND_WORD: Ms = 30 * 86_400_000

/** A snapshot on a host that can be reached. */
export type HeldSnapshot = { readonly host: HostId; readonly snapshot: SnapshotFact }

/**
 * Who says that there was such a snapshot: a person asked for it, two servers told of one of that time, or
 * its host alone.
 */
export type CopyWord = 'asked' | 'shared' | 'alone'

/** A copy that is here, and which host brought it; null where nobody knows any more. */
export type KnownCopy = {
  readonly snapshot: Snapshot
  readonly since: Time
  readonly from: HostId | null
  readonly word: CopyWord
  /** When it was last read to its end; absent: not since the coordinator started. */
  readonly checkedAt?: Time
  /** Why it failed that check. A damaged copy isn't a backup, but its file stays until it is replaced. */
  readonly damage?: string
}

/** What decides which copies stay. */
export type Retention = {
  readonly now: Time
  /** How many stay of those that nobody asked for. */
  readonly keep: number
  readonly copies: readonly KnownCopy[]
}

/** What copies are chosen from. */
export type CopyInput = Retention & {
  readonly cluster: string
  readonly held: readonly HeldSnapshot[]
  /** The time on a host's own clock. */
  readonly clockOf: (host: HostId) => Time
  /** Names of snapshots on hosts that persons asked for. */
  readonly asked: ReadonlySet<string>
  /** How often in a row a host did not bring one. */
  readonly failed: (one: HeldSnapshot) => number
}

const newestFirst = <T extends Pick<KnownCopy, 'snapshot'>>(all: readonly T[]): readonly T[] =>
  all.toSorted((a, b) => b.snapshot.at - a.snapshot.at)

/**
 * True where the copy is of the same occasion: each server of a cluster on etcd takes its own of one time,
 * and one copy of them is enough.
 */
const isSameOccasion = (copy: Snapshot, { datastore, incarnation, token }: Snapshot): boolean =>
  datastore === 'etcd' &&
  copy.datastore === 'etcd' &&
  copy.incarnation === incarnation &&
  copy.token === token

/** An intact copy gives way to another snapshot of its name only where its own host took that, later. */
const mayTakePlace = (copy: KnownCopy | undefined, { host, snapshot }: HeldSnapshot): boolean =>
  copy === undefined ||
  copy.damage !== undefined ||
  ((copy.from ?? host) === host &&
    copy.snapshot.sha256 !== snapshot.sha256 &&
    copy.snapshot.at < snapshot.at &&
    !isSameOccasion(copy.snapshot, snapshot))

/**
 * A snapshot that is in the future by its own host's clock is of unknown age, and would be copied again each
 * time it was pruned. It is only wanted where a person asked for it, or there is no other backup.
 */
const isWanted = (
  { cluster, copies, asked, clockOf }: CopyInput,
  { host, snapshot }: HeldSnapshot,
): boolean =>
  isGoodSnapshot(snapshot, cluster) &&
  (!isMisdated(snapshot, clockOf(host)) ||
    asked.has(snapshot.name) ||
    copies.every(({ damage }) => damage !== undefined))

/** Of one name one host brings its snapshot: who failed least, then who has brought none for longest. */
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
 * The intact copies that are newer than one of a list sorted newest first. A misdated copy never counts
 * against one with a good date, and is older than those that arrived after it.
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
 * Without those that newer ones have taken the place of: so many as stay must be newer, and not by the word
 * of one other host, however many that tells of.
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

/** The snapshots that are to be copied, newest first, each with the host that brings it. */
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
 * The copies that newer copies have taken the place of; a newer snapshot that is not copied yet takes
 * nobody's.
 */
export const spareCopies = (input: Retention): readonly KnownCopy[] => {
  const worth = new Set(worthKeeping(input.copies, input))
  return input.copies.filter((copy) => !worth.has(copy))
}

/** How often in a row a copy did not come about, and since when. */
export type CopyTries = { readonly failed: number; readonly at: Time }

const PAUSES: readonly Ms[] = [60_000, 300_000, 900_000, 3_600_000]

/** Whether it is time to try a copy again: after 1, 5 and 15 minutes, then every hour. */
export const mayTry = (tries: CopyTries | undefined, now: Time): boolean =>
  tries === undefined || now - tries.at >= (PAUSES[Math.min(tries.failed, PAUSES.length) - 1] ?? 0)

/** A host that may not copy says so for each of its snapshots alike: why, how often in a row, and since when. */
export type CopyRefusal = CopyTries & { readonly message: string }

const HOUR: Ms = 3_600_000
const REFUSED: readonly Ms[] = [HOUR, 4 * HOUR, 12 * HOUR, 24 * HOUR]

/** Whether to ask a host again that refused: after 1, 4 and 12 hours, then every day. */
export const mayAsk = (refusal: CopyRefusal | undefined, now: Time): boolean =>
  refusal === undefined || now - refusal.at >= (REFUSED[Math.min(refusal.failed, REFUSED.length) - 1] ?? 0)
