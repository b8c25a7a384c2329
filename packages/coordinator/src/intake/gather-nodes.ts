import type { NodeSeen, NodesMessage } from '@drover/protocol'

/**
 * Reassembles the multi-part list of Kubernetes nodes that one session reports. A part with another reading
 * number or part count starts over.
 */
export type NodesGathered = {
  readonly take: (message: NodesMessage) => void
  /**
   * Returns a reading's nodes by name, always as the same object, or null unless all parts of that reading
   * arrived.
   */
  readonly whole: (reading: number) => Readonly<Record<string, NodeSeen>> | null
}

type Partial = {
  readonly reading: number
  readonly parts: number
  readonly got: Map<number, readonly NodeSeen[]>
}

/** Creates an empty assembler, which holds at most one complete reading and one partial one. */
export const gatherNodes = (): NodesGathered => {
  let coming: Partial | null = null
  let held: { readonly reading: number; readonly nodes: Readonly<Record<string, NodeSeen>> } | null = null
  return {
    take: ({ reading, part, parts, nodes }) => {
      if (coming?.reading !== reading || coming.parts !== parts) coming = { reading, parts, got: new Map() }
      coming.got.set(part, nodes)
      if (coming.got.size < parts) return
      held = {
        reading,
        nodes: Object.fromEntries([...coming.got.values()].flat().map((node) => [node.name, node])),
      }
      coming = null
    },
    whole: (reading) => (held?.reading === reading ? held.nodes : null),
  }
}
