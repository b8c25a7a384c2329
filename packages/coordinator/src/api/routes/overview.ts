import { DroverError, type Overview, type OverviewChange } from '@drover/protocol'
import { toResponseJson } from '../responses/message-texts.ts'
import { diffOverview, overviewForCluster } from '../../health/overview/diff.ts'
import { type OverviewDeps, overviewFeedOf, type OverviewSubscriber } from '../../health/overview/feed.ts'
import { memoizeByIdentity } from '../../system/memoize.ts'
import type { Principal } from '../../store/auth/api-tokens.ts'
import { isStillSignedIn } from '../middleware/web-session.ts'
import type { Handlers } from '../types.ts'

const HEARTBEAT_INTERVAL_MS = 15_000
const MAX_BUFFERED_BYTES = 4_194_304

const textOf = memoizeByIdentity((change: OverviewChange): string => `data: ${toResponseJson(change)}\n\n`)

/**
 * Creates the overview subscriber for a cluster-scoped token. It sends only changes to that cluster and its
 * hosts, starting with their complete state.
 */
const clusterScopedFollower = (
  cluster: string,
  write: (change: OverviewChange) => void,
): OverviewSubscriber => {
  let last: Pick<Overview, 'clusters' | 'hosts'> = { clusters: [], hosts: [] }
  return ({ after, seq, at }, overviewHandlers) => {
    const visible = overviewForCluster(overviewHandlers, cluster)
    write({ after, seq, at, ...diffOverview(last, visible) })
    last = visible
  }
}

/**
 * Returns the overview changes that a client has missed. A cluster-scoped token gets none, because its stream
 * starts with its cluster's complete state.
 */
const missedChanges = (
  context: OverviewDeps,
  { cluster }: Principal,
  after: number,
): readonly OverviewChange[] => {
  const missed = overviewFeedOf(context).since(after, cluster)
  if (missed === null)
    throw new DroverError('live.gone', 'the changes since that overview are no longer available')
  return cluster === null ? missed : []
}

/** Handlers for the live overview, and for its changes as server-sent events. */
export const overviewHandlers: Handlers<'live'> = {
  'live.read': async (context, { query, principal: { cluster } }) => {
    const feed = overviewFeedOf(context)
    const overview = await (query.cluster === undefined ? feed.latest() : feed.ofCluster(query.cluster))
    return cluster === null ? overview : overviewForCluster(overview, cluster)
  },

  'live.follow': async (context, { query, principal }, reply) => {
    const feed = overviewFeedOf(context)
    const { raw } = reply
    const overview = await feed.latest()
    let seq = Number(query.after)
    const missed = missedChanges(context, principal, seq)
    const write = (change: OverviewChange): void => {
      seq = change.seq
      if (raw.writableLength < MAX_BUFFERED_BYTES) raw.write(textOf(change))
      else raw.destroy()
    }
    const follower = principal.cluster === null ? write : clusterScopedFollower(principal.cluster, write)
    reply.hijack()
    if (raw.destroyed) return reply
    raw.writeHead(200, { 'content-type': 'text/event-stream', 'cache-control': 'no-store' })
    for (const change of missed) write(change)
    follower({ after: seq, seq: Math.max(seq, overview.seq), at: context.now() }, overview)
    const heartbeat = async (): Promise<void> =>
      (await isStillSignedIn(context, principal))
        ? write({ after: seq, seq, at: context.now() })
        : void raw.destroy()
    const timer = setInterval(() => void heartbeat().catch(() => raw.destroy()), HEARTBEAT_INTERVAL_MS)
    const stop = feed.follow(follower)
    raw.once('close', () => {
      clearInterval(timer)
      stop()
    })
    return reply
  },
}
