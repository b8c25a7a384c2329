import type { Overview, OverviewChange } from '../resources/overview.ts'

const mergeByName = <T extends { readonly name: string }>(
  all: T[],
  changed: readonly T[] = [],
  gone: readonly string[] = [],
): T[] => {
  if (changed.length + gone.length === 0) return all
  const named = new Map([...all, ...changed].map((one) => [one.name, one]))
  for (const name of gone) named.delete(name)
  return [...named.values()]
}

/** Returns the overview with a change applied, or null if earlier changes are missing. */
export const applyOverviewChange = (
  live: Overview,
  { after, seq, at, clusters, hosts, gone }: OverviewChange,
): Overview | null => {
  if (after > live.seq) return null
  if (seq < live.seq) return live
  return {
    ...live,
    seq,
    at,
    clusters: mergeByName(live.clusters, clusters, gone?.clusters),
    hosts: mergeByName(live.hosts, hosts, gone?.hosts),
  }
}

/** Parses overview changes from a server-sent event stream, however the text is split into chunks. */
export async function* parseOverviewChanges(chunks: AsyncIterable<string>): AsyncGenerator<OverviewChange> {
  let rest = ''
  for await (const chunk of chunks) {
    const lines = (rest + chunk).split('\n')
    rest = lines.pop() ?? ''
    for (const line of lines) if (line.startsWith('data: ')) yield JSON.parse(line.slice(6)) as OverviewChange
  }
}
