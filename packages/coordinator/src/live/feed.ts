import type { HostId, Live, LiveChange } from '@drover/protocol'
import type { Context } from '../context.ts'
import { onceFor } from '../once-for.ts'
import { createTurn } from '../turn.ts'
import { differ, leftIn } from './differ.ts'
import { keepLooking } from './keep-looking.ts'
import { createLook, type Looked } from './look.ts'

/** Receives each change, together with the resulting overview. */
export type Follower = (change: LiveChange, live: Live) => void

/** Provides the live overview. It is computed only on demand, and shared by all readers. */
export type Feed = {
  /** Returns the current overview. While nothing changes, the same object is returned for up to a second. */
  readonly picture: () => Promise<Live>
  /**
   * Returns the changes after a sequence number. Returns null if they are no longer retained, or if a host
   * has since left the cluster `within`, because a change doesn't say which cluster a host was in.
   */
  readonly since: (seq: number, within: string | null) => readonly LiveChange[] | null
  /** Subscribes to changes. Call the returned function to unsubscribe. */
  readonly follow: (follower: Follower) => () => void
}

/** An unchanged overview keeps its timestamp for this long. */
const SAME_MS = 1_000
/** This many changes are retained for clients that reconnect. */
const KEPT = 64
/** Each epoch has its own range of sequence numbers, so they don't repeat after a restart. */
const OF_AN_EPOCH = 1e9

const createPicture = (
  context: Context,
  tell: (change: LiveChange, live: Live, left: ReadonlySet<string>) => void,
) => {
  const [look, turn, { version, startedAt }] = [createLook(context), createTurn(), context]
  let last: Looked = { clusters: [], hosts: [] }
  let live: Live = { seq: context.epoch * OF_AN_EPOCH, at: 0, startedAt, version, clusters: [], hosts: [] }
  const renew = (only?: ReadonlySet<HostId>): Promise<Live> =>
    turn(async () => {
      const looked = await look(only)
      const [found, at, after] = [differ(last, looked), context.now(), live.seq]
      const left = found === null ? new Set<string>() : leftIn(last, found)
      last = looked
      if (found === null && at - live.at < SAME_MS) return live
      live = {
        ...live,
        seq: after + (found === null ? 0 : 1),
        at,
        clusters: [...looked.clusters],
        hosts: [...looked.hosts],
      }
      if (found !== null) tell({ after, seq: live.seq, at, ...found }, live, left)
      return live
    })
  return { renew, seq: () => live.seq }
}

/** Returns a coordinator's overview feed, creating it on first use. */
export const feedOf = onceFor((context: Context): Feed => {
  const followers = new Set<Follower>()
  const changes: { readonly change: LiveChange; readonly left: ReadonlySet<string> }[] = []
  const { renew, seq } = createPicture(context, (change, live, left) => {
    if (changes.push({ change, left }) > KEPT) changes.shift()
    for (const follower of followers) follower(change, live)
  })
  let stop = (): void => undefined
  return {
    picture: () => renew(),
    since: (after, within) => {
      const from = changes.findIndex(({ change }) => change.after === after)
      if (from === -1) return after === seq() ? [] : null
      const missed = changes.slice(from)
      return missed.some(({ left }) => within !== null && left.has(within))
        ? null
        : missed.map(({ change }) => change)
    },
    follow: (follower) => {
      if (followers.add(follower).size === 1) stop = keepLooking(context, renew)
      return () => {
        if (followers.delete(follower) && followers.size === 0) stop()
      }
    },
  }
})
