import {
  awaitsEvacuationCheck,
  evacuationWork,
} from '../../../packages/coordinator/src/backups/evacuation/check-hosts.ts'
import type { TestCoordinator } from './coordinator.ts'
import { enableInspections } from './inspecting-host.ts'
import type { ScriptedHost } from './scripted-host-types.ts'

/**
 * Lets a scripted server tell a run that its leaving hosts have no claims. A test that has enabled
 * inspections gives its own answers, and runs the volume task itself.
 */
export const answerEvacuationCheck = async (
  coordinator: TestCoordinator,
  host: ScriptedHost,
): Promise<void> => {
  const { context, hub } = coordinator
  const session = hub.session(host.id)
  const cluster = context.state.clusters.get(host.facts.claim?.cluster ?? '')
  if (session === undefined || cluster === undefined || host.facts.k3s?.role !== 'server') return
  const { send, hello } = session
  if (hello.takes?.includes('cluster.inspect') || !awaitsEvacuationCheck(context.state, cluster.name)) return
  enableInspections(coordinator, host.id, (topic) =>
    topic === 'claims' ? { claims: [], hasMore: false, hasStopped: false } : new Error('not simulated'),
  )
  await evacuationWork({ context, cluster, signal: new AbortController().signal })?.()
  Object.assign(session, { send, hello })
}
