import type { LogComponent, LogLine } from '@drover/protocol'
import type { JournalEntry } from './journal-entry.ts'
import { componentOfSourceFile } from './source-file.ts'

/**
 * Returns the components that may have written a log line, which is just one if the source is known. Info
 * lines from shared libraries count as `k3s`. Returns null for a continuation of the previous line.
 */
export const logComponentsOf = ({ writer, text }: JournalEntry): readonly LogComponent[] | null => {
  if (writer === 'systemd' || GO_RUNTIME_LINE.test(text)) return ['k3s']
  if (text.startsWith('{"level":')) return ['etcd']
  if (/^time="[^"]*" level=/.test(text)) return ['k3s']
  const [, file] = KLOG_HEADER.exec(text) ?? []
  if (file === undefined) return null
  const known = componentOfSourceFile(file)
  if (known !== null) return [known]
  if (writer === 'agent') return ['kubelet']
  return text.startsWith('I') ? ['k3s'] : SERVER_COMPONENTS
}

/** The klog line header: severity, date, time, thread and source file. */
const KLOG_HEADER = /^[IWEF]\d{4} \d\d:\d\d:\d\d\.\d+ +\d+ ([\w.-]+)\.go:\d+\]/

/** Output from Go itself, usually when the process crashes. */
const GO_RUNTIME_LINE = /^(?:panic: |fatal error: |goroutine \d+ |SIG[A-Z]+: |\d{4}\/\d\d\/\d\d )/

const SERVER_COMPONENTS: readonly LogComponent[] = ['apiserver', 'scheduler', 'controller-manager', 'kubelet']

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
