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

/** Key of the setting that lists the warnings that were already emitted and still apply. */
const TOLD = 'foretold'

/** Warnings about upcoming problems, keyed by cluster and message code. */
export type Ahead = ReadonlyMap<string, NewEvent>

/** Findings that are skipped here because other code emits events for them. */
const TOLD_ELSEWHERE: readonly string[] = ['finding.no-snapshot', 'finding.repair-blocked']
const isNews = ({ said }: Finding): boolean => !TOLD_ELSEWHERE.includes(said.code)

const aheadOf = ({ world, now }: Context, cluster: ClusterRow): readonly (readonly [string, NewEvent])[] => {
  const at = now()
  const shown = { schedules: showSchedules(world, cluster, at), etcd: showEtcd(world, cluster, at), now: at }
  return findWhatComes(world, cluster, shown)
    .filter(isNews)
    .map(({ said }) => [`${cluster.name} ${said.code}`, { at, cluster: cluster.name, said }])
}

/** Warnings about the coordinator itself. The key includes the id, because several tokens may be expiring. */
const aheadHere = async (context: Context): Promise<readonly (readonly [string, NewEvent])[]> =>
  (await findAheadHere(context)).map(({ said }) => [
    ` ${said.code} ${String(said.args['id'] ?? '')}`,
    { at: context.now(), said },
  ])

/**
 * Emits one event for each upcoming problem of a cluster or the coordinator, once two consecutive polls have
 * found it. Returns the current warnings for the next poll.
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

/** Wraps {@link emitEarlyWarnings} as a background task that remembers the previous poll's warnings. */
export const createForeteller = (context: Context): (() => Promise<void>) => {
  let ahead: Ahead = new Map()
  return async () => {
    ahead = await foretell(context, ahead)
  }
}
