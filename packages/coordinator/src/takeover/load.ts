import { quorumOf } from '@drover/protocol'
import { isLaterTerm } from '@drover/protocol/wire'
import type { CommitDeps, Context } from '../context/context.ts'
import {
  type SupersededRecord,
  TAKEOVER_SETTING_KEYS as KEYS,
  type TakeoverRecord,
} from '../state/recovery.ts'
import { readSetting } from '../store/settings.ts'
import { saveTakeoverRecord, serversOf } from './await-servers.ts'
import { logSuperseded } from './supersede.ts'

/** Loads the records of takeovers at startup, after the epoch was raised. */
export const loadTakeoverState = async (context: CommitDeps & Pick<Context, 'log'>): Promise<void> => {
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
