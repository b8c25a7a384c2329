import { type AuditCheckpoint, type HostId, TO_AGENT_SCHEMAS } from '@drover/protocol'
import {
  type AuditHashStore,
  openAuditHashStore,
} from '../../../packages/agent/src/resident/state/audit-heads.ts'
import type { TestCoordinator } from './coordinator.ts'

/** Makes a connected fake host store the audit log's latest hashes in the file `path`, as a Drover agent does. */
export const enableAuditHashStorage = (
  { hub, handlers }: TestCoordinator,
  id: HostId,
  path: string,
): { readonly heads: AuditHashStore; readonly told: readonly AuditCheckpoint[] } => {
  const session = hub.session(id)
  const heads = openAuditHashStore(path, () => undefined)
  const told: AuditCheckpoint[] = []
  if (session === undefined) throw new Error(`${id} isn't connected`)
  const { send: originalSend, hello } = session
  const send: typeof originalSend = async (t, body) => {
    if (t === 'audit.keep') {
      told.push(TO_AGENT_SCHEMAS[t].parse(body))
      await heads.keep(TO_AGENT_SCHEMAS[t].parse(body))
    } else if (t === 'audit.read') {
      const answer = { re: TO_AGENT_SCHEMAS[t].parse(body).id, heads: await heads.read() }
      await handlers['audit.heads'](session, answer, { id: 'heads', waitedMs: 0 })
    } else await originalSend(t, body)
  }
  Object.assign(session, {
    send,
    hello: {
      ...hello,
      takes: [
        ...(hello.takes ?? []),
        ...Object.keys(TO_AGENT_SCHEMAS).filter((t) => t !== 'cluster.inspect'),
      ],
    },
  })
  return { heads, told }
}
