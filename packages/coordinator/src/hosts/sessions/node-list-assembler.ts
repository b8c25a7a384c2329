import { hash } from 'node:crypto'
import { type NodeListReport, type ObservedNode, TO_COORDINATOR_SCHEMAS } from '@drover/protocol'
import { parseJsonBytesAs } from '@drover/protocol/node'
import type { HubDecoder, HubSession } from '../../fleet/hub/index.ts'

/**
 * Reassembles the list of Kubernetes Nodes that a server sends in several parts. `reading` numbers each
 * version of the list; a part with a different number or part count discards the incomplete list.
 */
export type NodeListAssembler = {
  readonly take: (message: NodeListReport) => void
  /**
   * Returns the Nodes of the given list version by name, always as the same object, or null unless all its
   * parts have arrived.
   */
  readonly complete: (reading: number) => Readonly<Record<string, ObservedNode>> | null
}

type PartialReading = {
  readonly reading: number
  readonly parts: number
  readonly got: Map<number, readonly ObservedNode[]>
}

/** Creates an empty assembler, which holds at most one complete Node list and one partial one. */
export const createNodeListAssembler = (): NodeListAssembler => {
  let pending: PartialReading | null = null
  let latest: { readonly reading: number; readonly nodes: Readonly<Record<string, ObservedNode>> } | null =
    null
  let lastTaken: NodeListReport | null = null
  return {
    take: (message) => {
      const { reading, part, parts, nodes } = message
      if (parts === 1 && message === lastTaken) return
      lastTaken = message
      if (pending?.reading !== reading || pending.parts !== parts)
        pending = { reading, parts, got: new Map() }
      pending.got.set(part, nodes)
      if (pending.got.size < parts) return
      const byName = Object.fromEntries([...pending.got.values()].flat().map((node) => [node.name, node]))
      // A list that is sent again keeps its identity, so that it isn't held twice.
      latest = {
        reading,
        nodes:
          latest !== null && JSON.stringify(latest.nodes) === JSON.stringify(byName) ? latest.nodes : byName,
      }
      pending = null
    },
    complete: (reading) => (latest?.reading === reading ? latest.nodes : null),
  }
}

/** Creates the decoder of `nodes` messages. Servers repeat their list twice a minute, and it is parsed once. */
export const createNodesDecoder = (): HubDecoder<NodeListReport> => {
  const previous = new WeakMap<HubSession, { readonly digest: string; readonly body: NodeListReport }>()
  return (session, bytes) => {
    const digest = hash('sha256', bytes, 'base64')
    const last = previous.get(session)
    if (digest === last?.digest) return { ok: true, value: last.body }
    const read = parseJsonBytesAs(TO_COORDINATOR_SCHEMAS.nodes, bytes)
    if (read.ok) previous.set(session, { digest, body: read.value })
    return read
  }
}
