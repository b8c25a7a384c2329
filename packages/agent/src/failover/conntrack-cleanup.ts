import { errorMessageOf } from '@drover/protocol'
import {
  findDeadBackends,
  parsePendingConnections,
  type PendingConnection,
} from '../core/failover/stale-connections.ts'
import type { ToolsWriter } from '../host/tools.ts'

/** Each backend costs one run of conntrack. Backends beyond this limit are handled in later rounds. */
const MAX_BACKENDS_PER_ROUND = 16
const UNANSWERED_TCP_FILTER = ['-p', 'tcp', '--state', 'SYN_SENT']

/**
 * Deletes the entries for dead backends. Resolves with the current listing, which is the next round's
 * `before`.
 */
const deleteStaleEntries = async (
  tools: ToolsWriter,
  before: readonly PendingConnection[],
): Promise<readonly PendingConnection[]> => {
  const tool = (await tools.has('conntrack')) ? 'conntrack' : 'k3s/conntrack'
  if (!(await tools.has(tool))) throw new Error('install the package conntrack')
  const listing = await tools.change(tool, ['-L', ...UNANSWERED_TCP_FILTER])
  if (listing.code !== 0) throw new Error(listing.stderr.trim() || 'conntrack has failed')
  const now = parsePendingConnections(listing.stdout)
  for (const backend of findDeadBackends(before, now).slice(0, MAX_BACKENDS_PER_ROUND))
    await tools.change(tool, ['-D', ...UNANSWERED_TCP_FILTER, '--reply-src', backend])
  return now
}

/**
 * Creates a function that starts deleting this host's conntrack entries of unanswered connections to dead
 * pods. It works in the background, so that a conntrack that fails or hangs can't delay an eviction.
 */
export const createConntrackCleanup = (tools: ToolsWriter, log: (line: string) => void): (() => void) => {
  let before: readonly PendingConnection[] = []
  let isRunning = false
  const run = async (): Promise<void> => {
    isRunning = true
    try {
      before = await deleteStaleEntries(tools, before)
    } catch (error) {
      log(`workload failover can't delete stale conntrack entries: ${errorMessageOf(error)}`)
    }
    isRunning = false
  }
  return () => {
    if (!isRunning) void run()
  }
}
