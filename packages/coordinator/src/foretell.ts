import type { Finding } from '@drover/protocol'
import { findAheadHere } from './ahead-here.ts'
import { commit } from './commit.ts'
import type { Context } from './context.ts'
import { inPieces } from './in-pieces.ts'
import { noteFreeSpace } from './note-free-space.ts'
import { showEtcd } from './show/etcd.ts'
import { showSchedules } from './show/schedules.ts'
import { findWhatComes } from './show/what-comes.ts'
import type { ClusterRow } from './store/clusters.ts'
import type { NewEvent } from './store/events.ts'
import { readSetting } from './store/settings.ts'

/** The setting with what was told and still holds. */
const TOLD = 'foretold'

/** What is ahead of clusters, by cluster and kind. */
export type Ahead = ReadonlyMap<string, NewEvent>

/** These have events of their own. */
const TOLD_ELSEWHERE: readonly string[] = ['finding.no-snapshot', 'finding.repair-blocked']
const isNews = ({ said }: Finding): boolean => !TOLD_ELSEWHERE.includes(said.code)

const aheadOf = ({ world, now }: Context, cluster: ClusterRow): readonly (readonly [string, NewEvent])[] => {
  const at = now()
  const shown = { schedules: showSchedules(world, cluster, at), etcd: showEtcd(world, cluster, at), now: at }
  return findWhatComes(world, cluster, shown)
    .filter(isNews)
    .map(({ said }) => [`${cluster.name} ${said.code}`, { at, cluster: cluster.name, said }])
}

/** What the coordinator itself needs; of tokens there may be several. */
const aheadHere = async (context: Context): Promise<readonly (readonly [string, NewEvent])[]> =>
  (await findAheadHere(context)).map(({ said }) => [
    ` ${said.code} ${String(said.args['id'] ?? '')}`,
    { at: context.now(), said },
  ])

/**
 * Tells an event for each thing ahead of a cluster, or of the coordinator, that was there at the look before
 * too, and was not told since it began; returns what there is now.
 */
export const foretell = async (context: Context, before: Ahead): Promise<Ahead> => {
  const clusters = [...context.world.clusters.values()]
  const ahead = new Map([
    ...(await inPieces(clusters, (cluster) => aheadOf(context, cluster))).flat(),
    ...(await aheadHere(context)),
  ])
  await context.turn(async () => {
    await noteFreeSpace(context)
    const told = (await readSetting<readonly string[]>(context.db, TOLD)) ?? []
    const kept = told.filter((key) => ahead.has(key))
    const news = [...ahead].filter(([key]) => before.has(key) && !told.includes(key))
    if (news.length === 0 && kept.length === told.length) return
    const value = [...kept, ...news.map(([key]) => key)]
    await commit(context, { settings: [{ key: TOLD, value }], events: news.map(([, event]) => event) })
  })
  return ahead
}

/** The background task around {@link foretell}: it remembers what the previous run found. */
export const createForeteller = (context: Context): (() => Promise<void>) => {
  let ahead: Ahead = new Map()
  return async () => {
    ahead = await foretell(context, ahead)
  }
}
