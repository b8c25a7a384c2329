import { seededRandom } from '../builders/random.ts'

export const HOUR_MS = 3_600_000
export const DAY_MS = 24 * HOUR_MS

export const FULL_BYTES = 100_000_000_000

export type Counts = { readonly keep: number; readonly keepDaily: number }
export type ClaimName = 'data' | 'logs'
export type HostName = 'node-1' | 'node-2'

/** What can happen to a site with two claims and two hosts. `files` is how many get through before a failure. */
export type VolumeEvent =
  | { readonly kind: 'wait'; readonly backups: number; readonly gapMs: number }
  | { readonly kind: 'jump'; readonly ms: number }
  | { readonly kind: 'write' | 'empty' | 'recreate' | 'request' | 'accept'; readonly claim: ClaimName }
  | { readonly kind: 'burst'; readonly claim: ClaimName; readonly requests: number }
  /** The volume is left with `share` of its data before each of some backups. */
  | { readonly kind: 'shrink'; readonly claim: ClaimName; readonly share: number; readonly backups: number }
  /** Null turns backups off. A cancelled run stays unfinished until `retry-run` or the next spec. */
  | { readonly kind: 'apply'; readonly counts: Counts | null; readonly isCancelled: boolean }
  | { readonly kind: 'toggle-host' | 'wipe-host'; readonly host: HostName }
  | { readonly kind: 'interrupt-copy' | 'fill-disk'; readonly files: number }
  | { readonly kind: 'recover'; readonly host: HostName; readonly files: number | null }
  /** The next work or copy makes no progress. */
  | { readonly kind: 'hang'; readonly what: 'work' | 'copy' }
  | { readonly kind: 'lose-pack'; readonly pick: number }
  | { readonly kind: 'free-disk' | 'junk' | 'restart' | 'retry-run' }

/** The claim `data` is backed up this often, and each backup uses this share of its daily budget. */
export type OwnSchedule = { readonly intervalMs: number; readonly cost: number }

export type VolumeSequence = Counts & {
  readonly ownSchedule: OwnSchedule | null
  /** One pod writes both claims. */
  readonly isSet: boolean
  readonly seed: number
  readonly events: readonly VolumeEvent[]
}

/** Draws a sequence. It doesn't depend on any state, so a real coordinator can replay it. */
export const drawSequence = (seed: number, length = 16): VolumeSequence => {
  const random = seededRandom(seed)
  const pick = <T>(...all: readonly T[]): T => all[Math.floor(random() * all.length)] as T
  const claim = (): ClaimName => pick('data', 'data', 'logs')
  const host = (): HostName => pick('node-1', 'node-2')
  const files = (): number => pick(0, 1, 2, 3, 5, 8)
  const wait = (): VolumeEvent => ({
    kind: 'wait',
    backups: pick(1, 1, 2, 3),
    gapMs: pick(6 * HOUR_MS, 6 * HOUR_MS, DAY_MS, 12 * DAY_MS),
  })
  const change = (): VolumeEvent => ({
    kind: pick('write', 'write', 'empty', 'recreate', 'recreate', 'request', 'accept'),
    claim: claim(),
  })
  const counts = (): Counts => ({ keep: pick(1, 1, 2, 2, 3, 12), keepDaily: pick(0, 0, 2) })
  const use = (): VolumeEvent =>
    pick<VolumeEvent>(
      { kind: 'apply', counts: pick(counts(), counts(), counts(), null), isCancelled: pick(false, true) },
      { kind: 'apply', counts: counts(), isCancelled: false },
      { kind: 'retry-run' },
      { kind: 'burst', claim: claim(), requests: pick(2, 4) },
      { kind: 'shrink', claim: claim(), share: pick(0.6, 0.85), backups: pick(2, 5) },
    )
  const fault = (): VolumeEvent =>
    pick<VolumeEvent>(
      { kind: 'jump', ms: pick(HOUR_MS, -HOUR_MS, 40 * DAY_MS, -40 * DAY_MS) },
      { kind: pick('toggle-host', 'toggle-host', 'wipe-host'), host: host() },
      { kind: pick('interrupt-copy', 'fill-disk'), files: files() },
      { kind: 'recover', host: host(), files: pick(null, files(), files()) },
      { kind: 'hang', what: pick('work', 'work', 'copy') },
      { kind: 'lose-pack', pick: random() },
      { kind: pick('free-disk', 'free-disk', 'junk', 'restart') },
    )
  return {
    seed,
    isSet: seed % 4 === 2,
    ...counts(),
    events: Array.from({ length }, () => pick(wait, wait, change, change, fault, fault, use)()),
    ownSchedule: seed % 3 === 0 ? { intervalMs: pick(5, 15, 60) * 60_000, cost: pick(0, 0.01, 0.2) } : null,
  }
}
