import type { ActivityLogEntry } from '@drover/protocol'
import type { Io } from '../io.ts'

/** Something that Drover did or noticed. */
export type EventRow = Pick<ActivityLogEntry, 'id' | 'at' | 'cluster' | 'text'>

/** Reads the events since a time, oldest first. Without a time, reads the newest page of 100. */
export const readEvents = async (
  io: Io,
  cluster: string | undefined,
  since: number | undefined,
): Promise<readonly EventRow[]> => {
  const query = { by: 'drover' as const, ...(cluster !== undefined && { cluster }) }
  let page = await io.client().call('audit.log', { query })
  const entries = [...page.entries]
  while (page.earlier !== null && since !== undefined && page.entries.some(({ at }) => at >= since)) {
    page = await io.client().call('audit.log', { query: { ...query, before: page.earlier } })
    entries.push(...page.entries)
  }
  return entries
    .filter(({ at }) => at >= (since ?? 0))
    .map((entry) => ({ id: entry.id, at: entry.at, cluster: entry.cluster, text: entry.text }))
    .toReversed()
}
