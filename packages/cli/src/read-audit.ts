import type { AuditEntry } from '@drover/protocol'
import type { Io } from './io.ts'

/** The lines of the audit log from a time on, oldest first, page after page. */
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
 * One line for each request of the last so many ms: how it ended or, where that isn't known, that it was
 * asked for.
 */
export const readDeeds = async (io: Io, lastMs: number): Promise<readonly AuditEntry[]> => {
  const lines = new Map<number, AuditEntry>()
  for await (const entry of readAudit(io, io.now() - lastMs)) lines.set(entry.of ?? entry.seq, entry)
  return [...lines.values()]
}
