import type { Overview, OverviewChange } from '@drover/protocol'
import type { Context } from '../../fleet/context.ts'
import { memoizeByIdentity } from '../../system/memoize.ts'
import { createLock } from '../../system/lock.ts'
import { recheckIntervalOf } from '../../fleet/state/recheck-interval.ts'
import { diffOverview, clustersLosingHosts } from './diff.ts'
import { startRefreshLoop } from './refresh-loop.ts'
import { type OverviewEntries, readClusterEntries } from './read-entries.ts'
import { createEntryCache, type EntryCache, type RefreshScope } from './entry-cache.ts'

export type OverviewDeps = Pick<
  Context,
  'db' | 'state' | 'epoch' | 'startedAt' | 'version' | 'log' | 'now' | 'wallTime' | 'listen'
>

/** Receives each change, together with the resulting overview. */
export type OverviewSubscriber = (change: OverviewChange, overview: Overview) => void

/** Provides the live overview. It is computed on demand, and shared by all readers. */
export type OverviewFeed = {
  /**
   * Returns the current overview. While nothing changes, the same object is returned for up to a second. In a
   * large fleet, only the changed clusters are refreshed for a while after each full refresh.
   */
  readonly current: () => Promise<Overview>
  /** Like `current`, but in a large fleet it leaves full refreshes to a background task. */
  readonly latest: () => Promise<Overview>
  /** Returns a cluster's health as of the last refresh. */
  readonly healthOf: EntryCache['healthOf']
  /** Returns an up-to-date overview of one cluster and its hosts. */
  readonly ofCluster: (name: string) => Promise<Overview>
  /**
   * Returns the changes after a sequence number, or null if they are no longer retained. With a cluster name
   * in `within`, it also returns null if a host has since left that cluster, because the changes don't record
   * a host's former cluster.
   */
  readonly since: (seq: number, within: string | null) => readonly OverviewChange[] | null
  /** Subscribes to changes. Call the returned function to unsubscribe. */
  readonly follow: (subscriber: OverviewSubscriber) => () => void
}

/** An unchanged overview keeps its timestamp for this long. */
const MAX_UNCHANGED_AGE_MS = 1_000
/** In a large fleet, the pause after a full refresh is this many times as long as it took. */
const FULL_REFRESH_PAUSE = { factor: 20, maxMs: 15_000 } as const
/** `latest` waits for a full refresh after all if the last one is this old. */
const MAX_LATEST_AGE_MS = 30_000
/** This many changes are retained for clients that reconnect. */
const MAX_RETAINED_CHANGES = 64
/**
 * Each start of the coordinator (epoch) has its own range of sequence numbers, so they don't repeat after a
 * restart.
 */
const SEQS_PER_EPOCH = 1e9
/** The ranges wrap around, so that they stay safe integers with the high epochs after a recovery. */
const SEQ_RANGES = 8_999_993

const createOverview = (
  context: OverviewDeps,
  publish: (change: OverviewChange, overview: Overview, left: ReadonlySet<string>) => void,
) => {
  const cache = createEntryCache(context)
  const { version, startedAt, state, now } = context
  // With a lock for each scope, a reader doesn't wait for a full refresh.
  const locks = { all: createLock(), changed: createLock() }
  let last: OverviewEntries = { clusters: [], hosts: [] }
  const overviewOf = ({ clusters, hosts }: OverviewEntries, at: number, seq: number): Overview => ({
    seq,
    at,
    startedAt,
    version,
    clusters: [...clusters],
    hosts: [...hosts],
  })
  let overview = overviewOf(last, 0, (context.epoch % SEQ_RANGES) * SEQS_PER_EPOCH)
  const refresh = async (scope: RefreshScope): Promise<Overview> => {
    const entries = await cache.refresh(scope)
    const diff = diffOverview(last, entries)
    const at = context.now()
    const after = overview.seq
    const left = diff === null ? new Set<string>() : clustersLosingHosts(last, diff)
    last = entries
    if (diff === null && at - overview.at < MAX_UNCHANGED_AGE_MS) return overview
    overview = overviewOf(entries, at, after + (diff === null ? 0 : 1))
    if (diff !== null) publish({ after, seq: overview.seq, at, ...diff }, overview, left)
    return overview
  }
  const full = { beganAt: -Infinity, nextAt: -Infinity }
  const isLarge = (): boolean => recheckIntervalOf(state) > 0
  const refreshChanged = (): Promise<Overview> =>
    locks.changed(async () => ((await cache.hasChanges()) ? refresh('changed') : overview))
  const current = (): Promise<Overview> =>
    locks.all(async () => {
      const beganAt = now()
      if (isLarge() && beganAt < full.nextAt) return refreshChanged()
      await refresh('all')
      const pauseMs = Math.min(FULL_REFRESH_PAUSE.maxMs, (now() - beganAt) * FULL_REFRESH_PAUSE.factor)
      Object.assign(full, { beganAt, nextAt: now() + pauseMs })
      return overview
    })
  return {
    current,
    latest: () => (isLarge() && now() - full.beganAt < MAX_LATEST_AGE_MS ? refreshChanged() : current()),
    healthOf: cache.healthOf,
    ofCluster: async (name: string) =>
      overviewOf(await readClusterEntries(context, name), now(), overview.seq),
    refresh: (scope: RefreshScope) => locks[scope](() => refresh(scope)),
    markChanged: cache.markChanged,
    seq: () => overview.seq,
  }
}

/** Returns a coordinator's overview feed, creating it on first use. */
export const overviewFeedOf = memoizeByIdentity((context: OverviewDeps): OverviewFeed => {
  const subscribers = new Set<OverviewSubscriber>()
  const changes: { readonly change: OverviewChange; readonly left: ReadonlySet<string> }[] = []
  const { refresh, markChanged, seq, ...readers } = createOverview(context, (change, overview, left) => {
    if (changes.push({ change, left }) > MAX_RETAINED_CHANGES) changes.shift()
    for (const subscriber of subscribers) subscriber(change, overview)
  })
  let stop = (): void => undefined
  return {
    ...readers,
    since: (after, within) => {
      const from = changes.findIndex(({ change }) => change.after === after)
      if (from === -1) return after === seq() ? [] : null
      const missed = changes.slice(from)
      return missed.some(({ left }) => within !== null && left.has(within))
        ? null
        : missed.map(({ change }) => change)
    },
    follow: (subscriber) => {
      if (subscribers.add(subscriber).size === 1) stop = startRefreshLoop(context, refresh, markChanged)
      return () => {
        if (subscribers.delete(subscriber) && subscribers.size === 0) stop()
      }
    },
  }
})
