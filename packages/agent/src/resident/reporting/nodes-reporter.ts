import type { ObservedNode, NodeListReport } from '@drover/protocol'
import { chunkNodes } from '../../core/kubernetes/node-list.ts'

/** Dependencies of the node list reporter. `send` resolves once written and rejects if there is no session. */
export type NodesReporterOptions = {
  readonly send: (message: NodeListReport) => Promise<void>
  /** A monotonic clock, in milliseconds. */
  readonly monotonic: () => number
  readonly onError: (error: unknown) => void
}

/**
 * Sends the node list if it changed, a resend is forced, or the last send is too old. Returns the list's
 * version number, or null if there are too many nodes to send.
 */
export type NodesReporter = (nodes: readonly ObservedNode[], forceResend: boolean) => Promise<number | null>

/** An unchanged node list is resent at this interval, in case the coordinator has dropped it. */
const RESEND_INTERVAL_MS = 30_000

/**
 * Creates a node list reporter. A call rejects if the agent isn't connected, and the next call then resends
 * the whole list.
 */
export const createNodesReporter = (options: NodesReporterOptions): NodesReporter => {
  let reading = 0
  let text: string | null = null
  let chunks: ReturnType<typeof chunkNodes> = null
  let sentAt: number | null = null
  const update = (nodes: readonly ObservedNode[]): void => {
    const now = JSON.stringify(nodes)
    if (now === text) return
    text = now
    reading += 1
    chunks = chunkNodes(nodes)
    sentAt = null
    if (chunks === null)
      options.onError(
        new Error(
          `the API lists ${String(nodes.length)} nodes, more than can be reported: their state counts as unknown`,
        ),
      )
  }
  return async (nodes, forceResend) => {
    update(nodes)
    if (chunks === null) return null
    if (!forceResend && sentAt !== null && options.monotonic() - sentAt < RESEND_INTERVAL_MS) return reading
    sentAt = null
    for (const [part, chunk] of chunks.entries())
      await options.send({ reading, part, parts: chunks.length, nodes: [...chunk] })
    sentAt = options.monotonic()
    return reading
  }
}
