import type { Live, LiveChange } from '../resources/live.ts'

const merged = <T extends { readonly name: string }>(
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
export const applyChange = (
  live: Live,
  { after, seq, at, clusters, hosts, gone }: LiveChange,
): Live | null => {
  if (after > live.seq) return null
  if (seq < live.seq) return live
  return {
    ...live,
    seq,
    at,
    clusters: merged(live.clusters, clusters, gone?.clusters),
    hosts: merged(live.hosts, hosts, gone?.hosts),
  }
}

/** Parses overview changes from a server-sent event stream, however the text is split into chunks. */
export async function* changesIn(pieces: AsyncIterable<string>): AsyncGenerator<LiveChange> {
  let rest = ''
  for await (const piece of pieces) {
    const lines = (rest + piece).split('\n')
    rest = lines.pop() ?? ''
    for (const line of lines) if (line.startsWith('data: ')) yield JSON.parse(line.slice(6)) as LiveChange
  }
}
