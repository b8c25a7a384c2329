import type { Time } from '@drover/protocol'
import { isLaterTerm } from '@drover/protocol/wire'
import type { TakeoverRecord } from '../../store/setting-values.ts'
import type { Db } from '../../store/db.ts'
import { readSetting, writeSetting } from '../../store/settings.ts'
import { takeoverEpoch } from '../../fleet/leadership/epochs.ts'

export type RecoveryOptions = {
  /** The highest epoch in any backup or known to this machine's Drover agent, or 0. */
  readonly highestEpoch: number
  /** The URLs that the old coordinator advertised. It is told there that it must stop. */
  readonly previousUrls: readonly string[]
  /** The system clock. */
  readonly now: Time
}

const MAX_PREVIOUS_URLS = 32

/** Reads the database's own epoch, and the highest of another coordinator that it has heard of. */
const readEpochs = async (db: Db) => {
  const superseded = await readSetting(db, 'superseded')
  return {
    own: (await readSetting(db, 'epoch')) ?? 0,
    other: Math.max((await readSetting(db, 'epoch-seen')) ?? 0, superseded?.epoch ?? 0),
    otherUrls: superseded?.endpoints ?? [],
  }
}

/**
 * Makes a restored database take over from every other coordinator at its next start, and returns its new
 * epoch. That start begins the restore hold, and changes no cluster until most of its servers have accepted
 * it.
 */
export const markDatabaseRecovered = async (
  db: Db,
  { highestEpoch, previousUrls, now }: RecoveryOptions,
): Promise<number> => {
  const { own, other, otherUrls } = await readEpochs(db)
  const epoch = takeoverEpoch(Math.max(own, other, highestEpoch), now)
  const earlier = (await readSetting(db, 'takeover'))?.previous ?? []
  const previous = [...new Set([...previousUrls, ...otherUrls, ...earlier])].slice(0, MAX_PREVIOUS_URLS)
  const record: TakeoverRecord = { at: now, previous, awaited: null }
  await writeSetting(db, { key: 'is-backup', value: true })
  await writeSetting(db, { key: 'takeover', value: record })
  // The epoch comes last, so that an interruption can't leave it without the hold and the wait.
  await writeSetting(db, { key: 'epoch', value: epoch })
  return epoch
}

/** Takes over from a coordinator of a later term. Returns false if the database has heard of none. */
export const promoteOverLaterTerm = async (db: Db, now: Time): Promise<boolean> => {
  const { own, other } = await readEpochs(db)
  if (!isLaterTerm(other, own)) return false
  await markDatabaseRecovered(db, { highestEpoch: other, previousUrls: [], now })
  return true
}
