import type { LogComponent, LogLine } from '@drover/protocol'
import { componentsOf } from './component-of.ts'
import type { JournalEntry } from './journal-entry.ts'

/**
 * A stateful filter that takes journal entries newest first and returns the log lines that are complete so
 * far.
 */
export type Sift = (entry: JournalEntry) => readonly LogLine[]

/**
 * Creates a filter for one component's log lines. Continuation lines are buffered until their first line
 * arrives, and gaps in the journal are always reported.
 */
export const siftFor = (component: LogComponent): Sift => {
  let waiting: readonly JournalEntry[] = []
  return (entry) => {
    if (entry.writer === 'journal') return [{ at: entry.at, text: entry.text, kind: 'gap' }]
    const components = componentsOf(entry)
    if (components === null) {
      waiting = [...waiting.slice(-MOST_WAITING), entry]
      return []
    }
    const whole = [...waiting, entry]
    waiting = []
    if (!components.includes(component)) return []
    const kind = components.length === 1 ? 'sure' : 'maybe'
    return whole.map(({ at, text }) => ({ at, text, kind }))
  }
}

const MOST_WAITING = 500
