import { quorumOf } from '@drover/protocol'
import { isLaterTerm } from '@drover/protocol/wire'
import type { CommitDeps, Context } from '../../fleet/context.ts'
import { pauseAfterDatabaseRestore } from '../../fleet/database-restore-hold.ts'
import {
  type DatabaseRestoreRecord,
  DB_RESTORE_SETTING_KEY,
  type SupersededRecord,
  TAKEOVER_SETTING_KEYS as KEYS,
  type TakeoverRecord,
} from '../../fleet/state/recovery.ts'
import { IS_BACKUP_SETTING, readSetting } from '../../store/settings.ts'
import { saveTakeoverRecord, serversOf } from './await-servers.ts'
import { logSuperseded } from '../../fleet/leadership/supersede.ts'

/** Loads the records of takeovers at startup, after the epoch was raised. */
const loadTakeoverState = async (context: CommitDeps & Pick<Context, 'log'>): Promise<void> => {
  const { db, state } = context
  const [epoch, superseded, takeover] = [
    (await readSetting<number>(db, 'epoch')) ?? 0,
    await readSetting<SupersededRecord>(db, KEYS.superseded),
    await readSetting<TakeoverRecord>(db, KEYS.takeover),
  ]
  state.recovery.holderUrls = (await readSetting<string[]>(db, KEYS.holderUrls)) ?? []
  state.recovery.takeover = takeover
  // After a promotion the record is still there, but its epoch is the lower one.
  state.recovery.superseded = isLaterTerm(superseded?.epoch ?? 0, epoch) ? superseded : null
  logSuperseded(context)
  if (takeover?.awaited !== null) return
  // The servers are fixed now, so that a plan can't make a majority by adding some.
  const awaited = [...state.clusters.values()]
    .filter((cluster) => serversOf(cluster).length > 0)
    .map((cluster) => {
      const servers = serversOf(cluster)
      return [cluster.name, { servers, needed: quorumOf(servers.length) }] as const
    })
  await saveTakeoverRecord(context, { ...takeover, awaited: Object.fromEntries(awaited) })
}

/**
 * Loads the records of the last database restore and takeover at startup, before any host connects. If the
 * database file is marked as a backup, pauses open runs and automatic changes.
 */
export const loadRecoveryState = async (context: CommitDeps & Pick<Context, 'log'>): Promise<void> => {
  context.state.recovery.restore = await readSetting<DatabaseRestoreRecord>(
    context.db,
    DB_RESTORE_SETTING_KEY,
  )
  await loadTakeoverState(context)
  if ((await readSetting<boolean>(context.db, IS_BACKUP_SETTING)) === true)
    await pauseAfterDatabaseRestore(context, { detectedBy: null, epochSeen: 0 })
}
