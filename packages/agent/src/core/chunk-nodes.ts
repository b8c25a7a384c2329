import { NODE_LIST_LIMITS, type ObservedNode } from '@drover/protocol'

/**
 * Splits a node list, in order, into chunks that each fit in one message. Returns at least one chunk, or null
 * if the list needs more chunks than the limit allows.
 */
export const chunkNodes = (
  nodes: readonly ObservedNode[],
  limits: typeof NODE_LIST_LIMITS = NODE_LIST_LIMITS,
): readonly (readonly ObservedNode[])[] | null => {
  const chunks: ObservedNode[][] = [[]]
  let bytes = 2
  for (const node of nodes) {
    const size = maxJsonBytes(node)
    const last = chunks.at(-1)
    if (
      last !== undefined &&
      last.length < limits.perPart &&
      (last.length === 0 || bytes + size <= limits.partBytes)
    ) {
      last.push(node)
      bytes += size
    } else {
      chunks.push([node])
      bytes = 2 + size
    }
  }
  return chunks.length <= limits.parts ? chunks : null
}

/**
 * Returns an upper bound on a node's size as UTF-8 JSON, including the trailing comma. Each non-ASCII
 * character counts as three bytes.
 */
const maxJsonBytes = (node: ObservedNode): number => {
  const text = JSON.stringify(node)
  return text.length + 2 * (text.match(NOT_ASCII)?.length ?? 0) + 1
}
const NOT_ASCII = /[^\0-\x7F]/g
