import type { ComponentLogs } from '@drover/protocol'
import type { Io } from '../io.ts'
import type { LogSource } from '../queries/component-logs.ts'
import { pollForever } from './poll-forever.ts'

/** Log lines, and the gaps where lines are missing. */
type LogEntries = Pick<ComponentLogs, 'lines' | 'gaps'>

type Counts = ReadonlyMap<string, number>
type Entry = { readonly host: string }

/** Returns only the new entries of a log response that overlaps the previous one. */
type LogDeduplicator = (response: LogEntries) => LogEntries

/**
 * Creates a filter that drops the lines already seen in each host's previous response. It counts occurrences
 * instead of using a set, because a log can contain the same line twice.
 */
const createLogDeduplicator = (...before: readonly LogEntries[]): LogDeduplicator => {
  let seen = new Map<string, Counts>()
  const remember = (responses: readonly LogEntries[]): void => {
    const all = responses.map(countsIn)
    const hosts = new Set(all.flatMap((each) => [...each.keys()]))
    seen = new Map([...seen, ...[...hosts].map((host) => [host, maxCountsOf(all, host)] as const)])
  }
  remember(before)
  return (response) => {
    const left = new Map([...seen].map(([host, counts]) => [host, new Map(counts)]))
    const isNew = (entry: Entry): boolean => {
      const counts = left.get(entry.host)
      const key = JSON.stringify(entry)
      const count = counts?.get(key) ?? 0
      counts?.set(key, count - 1)
      return count <= 0
    }
    remember([response])
    return { lines: response.lines.filter(isNew), gaps: response.gaps.filter(isNew) }
  }
}

const countsIn = ({ lines, gaps }: LogEntries): ReadonlyMap<string, Counts> =>
  new Map(
    [...Map.groupBy<string, Entry>([...lines, ...gaps], ({ host }) => host)].map(([host, entries]) => [
      host,
      new Map(
        [...Map.groupBy(entries, (entry) => JSON.stringify(entry))].map(([key, same]) => [key, same.length]),
      ),
    ]),
  )

const maxCountsOf = (responses: readonly ReadonlyMap<string, Counts>[], host: string): Counts => {
  const maxCounts = new Map<string, number>()
  for (const counts of responses)
    for (const [key, count] of counts.get(host) ?? [])
      maxCounts.set(key, Math.max(count, maxCounts.get(key) ?? 0))
  return maxCounts
}

const POLL_INTERVAL_MS = 2_000
/** Lines can reach the systemd journal slightly late, so each poll rereads this many seconds. */
const OVERLAP_S = 10

/** Builds the query for all lines that may have arrived since `then`. */
const querySince = (then: number, now: number): { readonly since: string; readonly lines: string } => ({
  since: String(Math.ceil((now - then) / 1000) + OVERLAP_S),
  lines: '9999',
})

/** Merges a poll's response with the lines that hosts logged while they were unreachable. */
const mergeBackfill = (response: ComponentLogs, backfill: ReadonlyMap<string, ComponentLogs>): LogEntries => {
  const others = ({ host }: { readonly host: string }): boolean => !backfill.has(host)
  const all = [...backfill.values()]
  return {
    lines: [...response.lines.filter(others), ...all.flatMap(({ lines }) => lines)],
    gaps: [...response.gaps.filter(others), ...all.flatMap(({ gaps }) => gaps)],
  }
}

/** A query for the last `OVERLAP_S` seconds of logs, the window in which lines may still arrive late. */
export const RECENT_LOGS_QUERY = querySince(0, 0)

/**
 * The starting point for following logs. Lines in `before` (the response to `RECENT_LOGS_QUERY`) or `shown`
 * (already printed) are skipped in later responses. `show` prints the new lines.
 */
type FollowStart = {
  readonly before: ComponentLogs
  readonly shown: ComponentLogs
  readonly at: number
  readonly show: (takeNew: ComponentLogs) => void
}

/**
 * Polls for new log lines every two seconds, until interrupted or the output is closed. When an unreachable
 * host comes back, fetches everything it logged in the meantime. Keeps retrying while the coordinator is
 * down.
 */
export const followLogs = async (io: Io, source: LogSource, start: FollowStart): Promise<never> => {
  const { before, shown, show } = start
  const takeNew = createLogDeduplicator(before, shown)
  let last = start.at
  let unreachableSince: ReadonlyMap<string, number> = new Map(shown.missing.map(({ host }) => [host, last]))
  const poll = async (now: number): Promise<void> => {
    const response = await source.read(querySince(last, now))
    const missing = new Set(response.missing.map(({ host }) => host))
    const backfill = [...unreachableSince]
      .filter(([host]) => !missing.has(host))
      .map(async ([host, then]) => [host, await source.readHost(host, querySince(then, now))] as const)
    const all = mergeBackfill(response, new Map(await Promise.all(backfill)))
    show({
      ...response,
      ...takeNew(all),
      missing: response.missing.filter(({ host }) => !unreachableSince.has(host)),
    })
    unreachableSince = new Map([...missing].map((host) => [host, unreachableSince.get(host) ?? last]))
    last = now
  }
  return pollLogs(io, poll)
}

/** Calls `poll` every two seconds. It reports each new error once, and keeps trying. */
export const pollLogs = (io: Io, poll: (now: number) => Promise<void>): Promise<never> => {
  let lastError = ''
  return pollForever(io, {
    intervalMs: POLL_INTERVAL_MS,
    update: async () => {
      await poll(io.now())
      lastError = ''
    },
    onError: (message) => {
      if (message !== lastError) io.err(`${message}; retrying every 2 s\n`)
      lastError = message
    },
  })
}
