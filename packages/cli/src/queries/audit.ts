import type { AuditEntry } from '@drover/protocol'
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
