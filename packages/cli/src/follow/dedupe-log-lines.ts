import type { ComponentLogs } from '@drover/protocol'

/** Log lines, and the gaps where lines are missing. */
export type LogEntries = Pick<ComponentLogs, 'lines' | 'gaps'>

type Counts = ReadonlyMap<string, number>
type Entry = { readonly host: string }

/** Returns only the new entries of a log response that overlaps the previous one. */
export type LogDeduplicator = (response: LogEntries) => LogEntries

/**
 * Creates a filter that drops the lines already seen in each host's previous response. It counts occurrences
 * instead of using a set, because a log can contain the same line twice.
 */
export const createLogDeduplicator = (...before: readonly LogEntries[]): LogDeduplicator => {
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
      const [counts, key] = [left.get(entry.host), JSON.stringify(entry)]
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
