import type { ComponentLogs } from '@drover/protocol'

/** Log lines, and the gaps where lines are missing. */
export type Entries = Pick<ComponentLogs, 'lines' | 'gaps'>

type Counts = ReadonlyMap<string, number>
type Entry = { readonly host: string }

/** Returns only the new entries of a log response that overlaps the previous one. */
export type News = (answer: Entries) => Entries

/**
 * Remembers each host's last response, which the next one partly repeats. Lines are counted, because a log
 * can contain the same line twice.
 */
export const createNews = (...before: readonly Entries[]): News => {
  let seen = new Map<string, Counts>()
  const remember = (answers: readonly Entries[]): void => {
    const all = answers.map(countsIn)
    const hosts = new Set(all.flatMap((each) => [...each.keys()]))
    seen = new Map([...seen, ...[...hosts].map((host) => [host, mostOf(all, host)] as const)])
  }
  remember(before)
  return (answer) => {
    const left = new Map([...seen].map(([host, counts]) => [host, new Map(counts)]))
    const isNew = (entry: Entry): boolean => {
      const [counts, key] = [left.get(entry.host), JSON.stringify(entry)]
      const count = counts?.get(key) ?? 0
      counts?.set(key, count - 1)
      return count <= 0
    }
    remember([answer])
    return { lines: answer.lines.filter(isNew), gaps: answer.gaps.filter(isNew) }
  }
}

const countsIn = ({ lines, gaps }: Entries): ReadonlyMap<string, Counts> =>
  new Map(
    [...Map.groupBy<string, Entry>([...lines, ...gaps], ({ host }) => host)].map(([host, entries]) => [
      host,
      new Map(
        [...Map.groupBy(entries, (entry) => JSON.stringify(entry))].map(([key, same]) => [key, same.length]),
      ),
    ]),
  )

const mostOf = (answers: readonly ReadonlyMap<string, Counts>[], host: string): Counts => {
  const most = new Map<string, number>()
  for (const counts of answers)
    for (const [key, count] of counts.get(host) ?? []) most.set(key, Math.max(count, most.get(key) ?? 0))
  return most
}
