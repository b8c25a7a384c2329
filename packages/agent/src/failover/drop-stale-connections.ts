import {
  findDeadBackends,
  parsePendingConnections,
  type PendingConnection,
} from '../core/failover/stale-connections.ts'
import type { ToolsWriter } from '../host/tools.ts'

/** Each takes a process. The others follow in the next rounds. */
const MAX_BACKENDS_PER_ROUND = 16

/**
 * Creates a function that deletes this host's conntrack entries of unanswered connections to dead pods. A
 * client that still waits sends its SYN again, and gets another pod.
 */
export const createConnectionDropper = (tools: ToolsWriter): (() => Promise<void>) => {
  let before: readonly PendingConnection[] = []
  return async () => {
    const tool = (await tools.has('conntrack')) ? 'conntrack' : 'k3s/conntrack'
    if (!(await tools.has(tool))) return
    const filter = ['-p', 'tcp', '--state', 'SYN_SENT']
    const now = parsePendingConnections((await tools.change(tool, ['-L', ...filter])).stdout)
    for (const backend of findDeadBackends(before, now).slice(0, MAX_BACKENDS_PER_ROUND))
      await tools.change(tool, ['-D', ...filter, '--reply-src', backend])
    before = now
  }
}
