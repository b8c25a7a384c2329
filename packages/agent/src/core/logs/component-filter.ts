import type { LogComponent, LogLine } from '@drover/protocol'
import { logComponentsOf } from './component-of.ts'
import type { JournalEntry } from './journal-entry.ts'

/**
 * A stateful filter that takes journal entries newest first and returns the log lines that are complete so
 * far.
 */
export type LogFilter = (entry: JournalEntry) => readonly LogLine[]

/**
 * Creates a filter that picks one Kubernetes component's lines out of the k3s log. Entries arrive newest
 * first, so continuation lines are buffered until the line that starts their message arrives. Notices that
 * journald dropped messages always pass.
 */
export const createComponentFilter = (component: LogComponent): LogFilter => {
  let pending: readonly JournalEntry[] = []
  return (entry) => {
    if (entry.writer === 'journal') return [{ at: entry.at, text: entry.text, kind: 'gap' }]
    const components = logComponentsOf(entry)
    if (components === null) {
      pending = [...pending.slice(-MAX_PENDING_LINES), entry]
      return []
    }
    const lines = [...pending, entry]
    pending = []
    if (!components.includes(component)) return []
    const kind = components.length === 1 ? 'sure' : 'maybe'
    return lines.map(({ at, text }) => ({ at, text, kind }))
  }
}

const MAX_PENDING_LINES = 500
