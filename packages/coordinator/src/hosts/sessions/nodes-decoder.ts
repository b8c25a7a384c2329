import { hash } from 'node:crypto'
import { type NodeListReport, TO_COORDINATOR_SCHEMAS } from '@drover/protocol'
import { parseJsonBytesAs } from '@drover/protocol/node'
import type { HubDecoder, HubSession } from '../../fleet/hub/index.ts'

/** Creates the decoder of `nodes` messages. Servers repeat their list twice a minute, and it is parsed once. */
export const createNodesDecoder = (): HubDecoder<NodeListReport> => {
  const previous = new WeakMap<HubSession, { readonly digest: string; readonly body: NodeListReport }>()
  return (session, bytes) => {
    const [digest, last] = [hash('sha256', bytes, 'base64'), previous.get(session)]
    if (digest === last?.digest) return { ok: true, value: last.body }
    const read = parseJsonBytesAs(TO_COORDINATOR_SCHEMAS.nodes, bytes)
    if (read.ok) previous.set(session, { digest, body: read.value })
    return read
  }
}
