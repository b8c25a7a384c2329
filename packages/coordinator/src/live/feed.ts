import type { HostId, Live, LiveChange } from '@drover/protocol'
import type { Context } from '../context.ts'
import { onceFor } from '../once-for.ts'
import { createTurn } from '../turn.ts'
import { differ, leftIn } from './differ.ts'
import { keepLooking } from './keep-looking.ts'
import { createLook, type Looked } from './look.ts'

/** Gets each change, with the picture that it leads to. */
export type Follower = (change: LiveChange, live: Live) => void

/** The live picture: it is only made while somebody asks for it, and once for all who do. */
export type Feed = {
  /** As it is now; the same object for as long as nothing changes, but for a second at most. */
  readonly picture: () => Promise<Live>
  /**
   * The changes since a picture; null where they are no longer known, or where a host has left the cluster
   * `within` meanwhile: whose a host was can't be told from a change.
   */
  readonly since: (seq: number, within: string | null) => readonly LiveChange[] | null
  /** Calls back until the returned function is called. */
  readonly follow: (follower: Follower) => () => void
}

/** For so many ms a picture in which nothing changes keeps its time. */
const SAME_MS = 1_000
/** So many changes are kept for readers whose connection was cut. */
const KEPT = 64
/** Each start of the coordinator has numbers of its own. */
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

/** The feed of a coordinator. */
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
