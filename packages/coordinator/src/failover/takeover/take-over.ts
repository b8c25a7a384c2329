import { quorumOf, type Time } from '@drover/protocol'
import { isLaterTerm } from '@drover/protocol/wire'
import { deleteNotificationChannel, readNotificationChannels } from '../../store/notification-channels.ts'
import type { TakeoverRecord } from '../../store/setting-values.ts'
import type { Db } from '../../store/db.ts'
import { readSetting, writeSetting } from '../../store/settings.ts'
import { takeoverEpoch } from '../../fleet/leadership/epochs.ts'
import type { CommitDeps, Context } from '../../fleet/context.ts'
import { pauseAfterDatabaseRestore } from '../../fleet/database-restore-hold.ts'
import { saveTakeoverRecord } from './await-servers.ts'
import { logSuperseded } from '../../fleet/leadership/supersede.ts'
import { serverIdsIn } from '../../fleet/state/queries.ts'

export type RecoveryOptions = {
  /** The highest epoch in any backup or known to this machine's Drover agent, or 0. */
  readonly highestEpoch: number
  /** The URLs that the old coordinator advertised. The takeover is announced there, so that it stops. */
  readonly previousUrls: readonly string[]
  /** The system clock. */
  readonly now: Time
}

const MAX_PREVIOUS_URLS = 32

/** Reads the database's own epoch, and the highest epoch that it has recorded for another coordinator. */
const readEpochs = async (db: Db) => {
  const superseded = await readSetting(db, 'superseded')
  return {
    own: (await readSetting(db, 'epoch')) ?? 0,
    other: Math.max((await readSetting(db, 'epoch-seen')) ?? 0, superseded?.epoch ?? 0),
    otherUrls: superseded?.endpoints ?? [],
  }
}

/**
 * Marks a restored database so that its coordinator takes over from all others at the next start, and returns
 * the new epoch. After that start, automatic changes are paused until the restore is confirmed. No cluster is
 * changed until a majority of its servers have accepted the new epoch.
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
  // Write the epoch last, so that an interruption can't leave the new epoch without the two settings above.
  await writeSetting(db, { key: 'epoch', value: epoch })
  return epoch
}

/**
 * Marks a restored database as a rehearsal's. It stays in the real coordinator's term, so that it could never
 * take over, and loses its notification channels and heartbeats.
 */
export const markDatabaseRehearsal = async (db: Db, { highestEpoch }: RecoveryOptions): Promise<void> => {
  for (const { shown } of await readNotificationChannels(db)) await deleteNotificationChannel(db, shown.name)
  await writeSetting(db, { key: 'is-backup', value: true })
  await writeSetting(db, { key: 'is-rehearsal', value: true })
  await writeSetting(db, { key: 'epoch', value: Math.max((await readEpochs(db)).own, highestEpoch) })
}

/** Takes over from a coordinator of a later term. Returns false if the database records no such coordinator. */
export const promoteOverLaterTerm = async (db: Db, now: Time): Promise<boolean> => {
  const { own, other } = await readEpochs(db)
  if (!isLaterTerm(other, own)) return false
  await markDatabaseRecovered(db, { highestEpoch: other, previousUrls: [], now })
  return true
}

/** Loads the records of takeovers at startup, after the epoch was raised. */
const loadTakeoverState = async (context: CommitDeps & Pick<Context, 'log'>): Promise<void> => {
  const { db, state } = context
  const epoch = (await readSetting(db, 'epoch')) ?? 0
  const superseded = await readSetting(db, 'superseded')
  const takeover = await readSetting(db, 'takeover')
  state.recovery.holderUrls = (await readSetting(db, 'holder-urls')) ?? []
  state.recovery.takeover = takeover
  // After a promotion the `superseded` record still exists, but its epoch is lower than ours.
  state.recovery.superseded = isLaterTerm(superseded?.epoch ?? 0, epoch) ? superseded : null
  logSuperseded(context)
  if (takeover?.awaited !== null) return
  // The backup's reports may be out of date, so each server is awaited until the hosts say who votes.
  const awaited = [...state.clusters.values()].flatMap(({ name, resolved }) => {
    const servers = serverIdsIn(resolved.roles)
    return servers.length === 0 ? [] : [[name, { servers, needed: quorumOf(servers.length) }] as const]
  })
  await saveTakeoverRecord(context, { ...takeover, awaited: Object.fromEntries(awaited) })
}

/**
 * Loads the records of the last database restore and takeover at startup, before any host connects. If the
 * database file is marked as a backup, pauses open runs and automatic changes.
 */
export const loadRecoveryState = async (context: CommitDeps & Pick<Context, 'log'>): Promise<void> => {
  context.state.recovery.restore = await readSetting(context.db, 'restore')
  context.state.recovery.removedMembers = new Set(
    [...context.state.hosts.keys()].filter((id) => context.removals.has(id)),
  )
  context.state.recovery.isRehearsal = (await readSetting(context.db, 'is-rehearsal')) === true
  await loadTakeoverState(context)
  if ((await readSetting(context.db, 'is-backup')) === true)
    await pauseAfterDatabaseRestore(context, { detectedBy: null, epochSeen: 0 })
}
