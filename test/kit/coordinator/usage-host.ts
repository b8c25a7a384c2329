import { type HostId, type ResourceUsage, TO_AGENT_SCHEMAS } from '@drover/protocol'
import type { TestCoordinator } from './coordinator.ts'

/** Makes a connected scripted host answer requests for its resource usage, as a Drover agent does. */
export const enableUsageReports = (
  { hub, handlers }: TestCoordinator,
  id: HostId,
  read: () => ResourceUsage,
): void => {
  const session = hub.session(id)
  if (session === undefined) throw new Error(`${id} isn't connected`)
  const { send: originalSend, hello } = session
  const send: typeof originalSend = async (t, body) => {
    if (t !== 'usage.read') return originalSend(t, body)
    const report = { re: TO_AGENT_SCHEMAS[t].parse(body).id, usage: read() }
    return handlers['usage.report'](session, report, { id: 'usage', waitedMs: 0 })
  }
  Object.assign(session, { send, hello: { ...hello, takes: [...(hello.takes ?? []), 'usage.read'] } })
}
