import type { Time } from '@drover/protocol'

const COPIES_PER_SERIES = 2

/** `unproved` is a copy on a host that was caught lying, until it has answered a challenge for it. */
export type CopyStanding = 'good' | 'unproved' | 'damaged'

export type DatedBackup = { readonly path: string; readonly at: Time }
export type HeldBackup = DatedBackup & { readonly standing: CopyStanding }

/** One series on one host. `held` has only the copies whose manifests this coordinator has verified. */
export type SeriesOnHost = {
  readonly held: readonly HeldBackup[]
  /** The backups on the coordinator's disk. */
  readonly available: readonly DatedBackup[]
  readonly now: Time
}

/** `drop` is deleted after `add` is complete, and `spare` before it if the space is needed. */
export type CopyChange = {
  readonly add: string | null
  readonly drop: readonly string[]
  readonly spare: readonly string[]
}

/** A backup from a wrong clock would be the newest for ever, so it neither takes a place nor is deleted. */
const newestFirst = <T extends DatedBackup>(backups: readonly T[], now: Time): readonly T[] =>
  backups.filter(({ at }) => at <= now).toSorted((a, b) => b.at - a.at || (a.path < b.path ? 1 : -1))

/**
 * Returns the next change that brings a holder towards the newest backups of a series. The host's own copies
 * compete with the coordinator's, because after a recovery they are the newer ones.
 */
export const planCopyChange = ({ held, available, now }: SeriesOnHost): CopyChange => {
  const isHeld = (path: string): boolean =>
    held.some((one) => one.path === path && one.standing !== 'damaged')
  const missing = available.filter(({ path }) => !isHeld(path))
  const wanted = newestFirst([...held.filter(({ path }) => isHeld(path)), ...missing], now)
  const add = wanted.slice(0, COPIES_PER_SERIES).find(({ path }) => !isHeld(path))
  const good = held.filter(({ standing }) => standing === 'good')
  const olderThan = (last: DatedBackup | undefined): readonly string[] =>
    held.filter(({ at, path }) => at < (last?.at ?? 0) && path !== add?.path).map(({ path }) => path)
  return {
    add: add?.path ?? null,
    drop: olderThan(newestFirst([...good, ...(add === undefined ? [] : [add])], now)[COPIES_PER_SERIES - 1]),
    spare: add === undefined ? [] : olderThan(newestFirst(good, now)[0]),
  }
}
