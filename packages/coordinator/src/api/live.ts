import { DroverError, type Live, type LiveChange, ROUTES } from '@drover/protocol'
import { type AnswerForm, answerForms } from '../api-levels/index.ts'
import type { Context } from '../context.ts'
import { differ, liveWithin } from '../live/differ.ts'
import { feedOf, type Follower } from '../live/feed.ts'
import { onceFor } from '../once-for.ts'
import type { Principal } from '../store/api-tokens.ts'
import { isStillSignedIn } from './signed-in.ts'
import type { Handlers } from './types.ts'

const BEAT = 15_000
const MOST_WAITING = 4_194_304

const writerOf = onceFor(({ convert }: AnswerForm) =>
  onceFor((change: LiveChange): string => `data: ${JSON.stringify(convert(change))}\n\n`),
)

/**
 * Creates a follower for a cluster-scoped token that sends only the changes to that cluster's part of the
 * overview. Its first change contains that whole part.
 */
const within = (cluster: string, write: (change: LiveChange) => void): Follower => {
  let last: Pick<Live, 'clusters' | 'hosts'> = { clusters: [], hosts: [] }
  return ({ after, seq, at }, live) => {
    const seen = liveWithin(live, cluster)
    write({ after, seq, at, ...differ(last, seen) })
    last = seen
  }
}

/**
 * Returns the changes that a client has missed. A cluster-scoped token gets none, because it is sent its
 * whole part again.
 */
const missedBy = (context: Context, { cluster }: Principal, after: number): readonly LiveChange[] => {
  const missed = feedOf(context).since(after, cluster)
  if (missed === null)
    throw new DroverError('live.gone', 'the changes since that picture are no longer known')
  return cluster === null ? missed : []
}

/** Handlers for the live overview, and for its changes as server-sent events. */
export const live: Handlers<'live'> = {
  'live.read': async (context, { principal: { cluster } }) => {
    const picture = await feedOf(context).picture()
    return cluster === null ? picture : liveWithin(picture, cluster)
  },

  'live.follow': async (context, { query, principal, apiLevel }, reply) => {
    const textOf = writerOf(answerForms(ROUTES['live.follow'])(apiLevel))
    const [feed, { raw }] = [feedOf(context), reply]
    const picture = await feed.picture()
    let seq = Number(query.after)
    const missed = missedBy(context, principal, seq)
    const write = (change: LiveChange): void => {
      seq = change.seq
      if (raw.writableLength < MOST_WAITING) raw.write(textOf(change))
      else raw.destroy()
    }
    const follower = principal.cluster === null ? write : within(principal.cluster, write)
    reply.hijack()
    if (raw.destroyed) return reply
    raw.writeHead(200, { 'content-type': 'text/event-stream', 'cache-control': 'no-store' })
    for (const change of missed) write(change)
    follower({ after: seq, seq: Math.max(seq, picture.seq), at: context.now() }, picture)
    const beat = async (): Promise<void> =>
      (await isStillSignedIn(context, principal))
        ? write({ after: seq, seq, at: context.now() })
        : void raw.destroy()
    const timer = setInterval(() => void beat().catch(() => raw.destroy()), BEAT)
    const stop = feed.follow(follower)
    raw.once('close', () => {
      clearInterval(timer)
      stop()
    })
    return reply
  },
}
