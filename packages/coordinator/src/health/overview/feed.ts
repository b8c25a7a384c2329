import type { HostId, Overview, OverviewChange } from '@drover/protocol'
import type { Context } from '../../fleet/context.ts'
import { memoizeByIdentity } from '../../system/memoize.ts'
import { createLock } from '../../system/lock.ts'
import { type CacheEntry, recheckIntervalOf, validCacheEntry } from '../../fleet/state/cache-entry.ts'
import { diffOverview, clustersLosingHosts } from './diff.ts'
import { startRefreshLoop } from './refresh-loop.ts'
import { createOverviewEntryReader, type OverviewEntries, readClusterEntries } from './read-entries.ts'
import { healthSourcesOf } from './host-entry.ts'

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
   * large fleet, it is also reused for a while after each refresh.
   */
  readonly current: () => Promise<Overview>
  /**
   * Like `current`, but in a large fleet it leaves the refresh to a background task while no host has
   * changed.
   */
  readonly latest: () => Promise<Overview>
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
/**
 * In a large fleet, readers reuse an overview for this many times as long as its refresh took, so that they
 * can't occupy the coordinator. A refresh takes seconds only while thousands of hosts reconnect.
 */
const REUSE = { factor: 4, maxMs: 15_000 } as const
/** `latest` waits for a refresh after all if the last one is this old. */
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
  const [readEntries, withLock, { version, startedAt }] = [
    createOverviewEntryReader(context),
    createLock(),
    context,
  ]
  let last: OverviewEntries = { clusters: [], hosts: [] }
  let overview: Overview = {
    seq: (context.epoch % SEQ_RANGES) * SEQS_PER_EPOCH,
    at: 0,
    startedAt,
    version,
    clusters: [],
    hosts: [],
  }
  const refresh = async (only?: ReadonlySet<HostId>): Promise<Overview> => {
    const entries = await readEntries(only)
    const [diff, at, after] = [diffOverview(last, entries), context.now(), overview.seq]
    const left = diff === null ? new Set<string>() : clustersLosingHosts(last, diff)
    last = entries
    if (diff === null && at - overview.at < MAX_UNCHANGED_AGE_MS) return overview
    overview = {
      ...overview,
      seq: after + (diff === null ? 0 : 1),
      at,
      clusters: [...entries.clusters],
      hosts: [...entries.hosts],
    }
    if (diff !== null) publish({ after, seq: overview.seq, at, ...diff }, overview, left)
    return overview
  }
  let reuseUntil = -Infinity
  let refreshed: CacheEntry<null> | undefined
  const current = async (): Promise<Overview> => {
    const began = context.now()
    if (began < reuseUntil && recheckIntervalOf(context.state) > 0) return overview
    const sources = healthSourcesOf(context.state)
    await refresh()
    refreshed = { sources, from: began, to: began + MAX_LATEST_AGE_MS, made: null }
    reuseUntil = context.now() + Math.min(REUSE.maxMs, (context.now() - began) * REUSE.factor)
    return overview
  }
  return {
    current: () => withLock(current),
    latest: async () =>
      recheckIntervalOf(context.state) > 0 &&
      validCacheEntry(refreshed, healthSourcesOf(context.state), context.now()) !== null
        ? overview
        : withLock(current),
    ofCluster: async (name: string): Promise<Overview> => {
      const { clusters, hosts } = await readClusterEntries(context, name)
      return { ...overview, at: context.now(), clusters: [...clusters], hosts: [...hosts] }
    },
    refresh: (only?: ReadonlySet<HostId>) => withLock(() => refresh(only)),
    seq: () => overview.seq,
  }
}

/** Returns a coordinator's overview feed, creating it on first use. */
export const overviewFeedOf = memoizeByIdentity((context: OverviewDeps): OverviewFeed => {
  const subscribers = new Set<OverviewSubscriber>()
  const changes: { readonly change: OverviewChange; readonly left: ReadonlySet<string> }[] = []
  const { refresh, seq, ...readers } = createOverview(context, (change, overview, left) => {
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
      if (subscribers.add(subscriber).size === 1) stop = startRefreshLoop(context, refresh)
      return () => {
        if (subscribers.delete(subscriber) && subscribers.size === 0) stop()
      }
    },
  }
})
