import type { ActivityLogEntry, AuditEntry } from '@drover/protocol'
import type { Io } from '../io.ts'

/** Yields the audit log entries since a given time, oldest first, fetching them page by page. */
export async function* readAudit(io: Io, since = 0): AsyncGenerator<AuditEntry> {
  let query: { after?: string; since?: string } = { since: String(Math.max(0, since)) }
  for (;;) {
    const page = await io.client().call('audit.list', { query })
    const last = page.at(-1)
    if (last === undefined) return
    yield* page
    query = { after: String(last.seq) }
  }
}

/**
 * Returns one audit entry per request in the last `lastMs`: its outcome, or its start entry if the outcome is
 * unknown.
 */
export const readAuditedRequests = async (io: Io, lastMs: number): Promise<readonly AuditEntry[]> => {
  const lines = new Map<number, AuditEntry>()
  for await (const entry of readAudit(io, io.now() - lastMs)) lines.set(entry.of ?? entry.seq, entry)
  return [...lines.values()]
}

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
