import { type HostId, type Json, TO_AGENT_SCHEMAS } from '@drover/protocol'
import type { TestCoordinator } from './coordinator.ts'

export type InspectedCoordinator = Pick<TestCoordinator, 'context' | 'hub' | 'handlers'>

/** A scripted cluster has no workloads, so a restore waits for none unless the test simulates them. */
const NO_WORKLOADS: Readonly<Record<string, Json>> = {
  'restored-workloads': { late: [], stranded: [] },
  'unready-workloads': { names: [] },
}

const withDefaults = <T>(topic: string, found: T): T | Json =>
  found instanceof Error && found.message === 'not simulated' ? (NO_WORKLOADS[topic] ?? found) : found

/**
 * Makes a connected scripted server answer inspections. `answer` returns the report, an Error for a failure,
 * or undefined to stay silent.
 */
export const enableInspections = (
  { hub, handlers }: InspectedCoordinator,
  id: HostId,
  answer: (topic: string, params: Json) => Json | Error | undefined | Promise<Json>,
): void => {
  const session = hub.session(id)
  if (session === undefined) throw new Error(`${id} isn't connected`)
  const { send: originalSend, hello } = session
  const send: typeof originalSend = async (t, body) => {
    if (t !== 'cluster.inspect') return originalSend(t, body)
    const { id: re, topic, params } = TO_AGENT_SCHEMAS[t].parse(body)
    const found = withDefaults(topic, await answer(topic, params))
    if (found === undefined) return
    const result =
      found instanceof Error ? { report: null, error: found.message } : { report: found, error: null }
    return handlers['cluster.inspected'](session, { re, ...result }, { id: 'inspected', waitedMs: 0 })
  }
  Object.assign(session, { send, hello: { ...hello, takes: [...(hello.takes ?? []), 'cluster.inspect'] } })
}
