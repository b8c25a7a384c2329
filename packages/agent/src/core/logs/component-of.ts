import type { LogComponent } from '@drover/protocol'
import type { JournalEntry } from './journal-entry.ts'
import { componentOfFile } from './source-file.ts'

/**
 * Returns the component that wrote a log line, or all that may have. Info lines from shared libraries are
 * attributed to k3s as a whole. Returns null for a continuation of the previous line.
 */
export const componentsOf = ({ writer, text }: JournalEntry): readonly LogComponent[] | null => {
  if (writer === 'systemd' || GO.test(text)) return ['k3s']
  if (text.startsWith('{"level":')) return ['etcd']
  if (/^time="[^"]*" level=/.test(text)) return ['k3s']
  const [, file] = KUBERNETES.exec(text) ?? []
  if (file === undefined) return null
  const known = componentOfFile(file)
  if (known !== null) return [known]
  if (writer === 'agent') return ['kubelet']
  return text.startsWith('I') ? ['k3s'] : IN_SERVERS
}

/** The klog line header: severity, date, time, thread and source file. */
const KUBERNETES = /^[IWEF]\d{4} \d\d:\d\d:\d\d\.\d+ +\d+ ([\w.-]+)\.go:\d+\]/

/** Output from Go itself, usually when the process crashes. */
const GO = /^(?:panic: |fatal error: |goroutine \d+ |SIG[A-Z]+: |\d{4}\/\d\d\/\d\d )/

const IN_SERVERS: readonly LogComponent[] = ['apiserver', 'scheduler', 'controller-manager', 'kubelet']
