import { quorumOf } from '@drover/protocol'
import { isLaterTerm } from '@drover/protocol/wire'
import type { CommitDeps, Context } from '../../fleet/context.ts'
import { pauseAfterDatabaseRestore } from '../../fleet/database-restore-hold.ts'
import { readSetting } from '../../store/settings.ts'
import { saveTakeoverRecord } from './await-servers.ts'
import { logSuperseded } from '../../fleet/leadership/supersede.ts'
import { serverIdsIn } from '../../fleet/state/fleet-state.ts'

/** Loads the records of takeovers at startup, after the epoch was raised. */
const loadTakeoverState = async (context: CommitDeps & Pick<Context, 'log'>): Promise<void> => {
  const { db, state } = context
  const [epoch, superseded, takeover] = [
    (await readSetting(db, 'epoch')) ?? 0,
    await readSetting(db, 'superseded'),
    await readSetting(db, 'takeover'),
  ]
  state.recovery.holderUrls = (await readSetting(db, 'holder-urls')) ?? []
  state.recovery.takeover = takeover
  // After a promotion the record is still there, but its epoch is the lower one.
  state.recovery.superseded = isLaterTerm(superseded?.epoch ?? 0, epoch) ? superseded : null
  logSuperseded(context)
  if (takeover?.awaited !== null) return
  // The servers are fixed now, so that a plan can't make a majority by adding some.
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
  await loadTakeoverState(context)
  if ((await readSetting(context.db, 'is-backup')) === true)
    await pauseAfterDatabaseRestore(context, { detectedBy: null, epochSeen: 0 })
}
