import type { NodeSeen, NodesMessage } from '@drover/protocol'
import { nodePieces } from '../core/node-pieces.ts'

/**
 * Dependencies of the node list reporter. `send` resolves once written and rejects if there is no session.
 */
export type NodesSenderOptions = {
  readonly send: (message: NodesMessage) => Promise<void>
  /** A monotonic clock, in milliseconds. */
  readonly monotonic: () => number
  readonly onError: (error: unknown) => void
}

/**
 * Sends the node list if it changed, a resend is forced, or the last send is too old. Returns the current
 * reading number, or null if there are too many nodes to send.
 */
export type TellNodes = (nodes: readonly NodeSeen[], again: boolean) => Promise<number | null>

/** An unchanged node list is resent at this interval, in case the coordinator has dropped it. */
const REPEAT_MS = 30_000

/**
 * Creates a node list reporter. It rejects if there is no session, and then sends all chunks on the next
 * call.
 */
export const createTellNodes = (options: NodesSenderOptions): TellNodes => {
  let reading = 0
  let text: string | null = null
  let pieces: ReturnType<typeof nodePieces> = null
  let sentAt: number | null = null
  const look = (nodes: readonly NodeSeen[]): void => {
    const now = JSON.stringify(nodes)
    if (now === text) return
    text = now
    reading += 1
    pieces = nodePieces(nodes)
    sentAt = null
    if (pieces === null)
      options.onError(
        new Error(
          `the API lists ${String(nodes.length)} nodes, more than can be reported: their state counts as unknown`,
        ),
      )
  }
  return async (nodes, again) => {
    look(nodes)
    if (pieces === null) return null
    if (!again && sentAt !== null && options.monotonic() - sentAt < REPEAT_MS) return reading
    sentAt = null
    for (const [part, piece] of pieces.entries())
      await options.send({ reading, part, parts: pieces.length, nodes: [...piece] })
    sentAt = options.monotonic()
    return reading
  }
}
