import type { HostId } from '@drover/protocol'
import {
  awaitsEvacuationCheck,
  evacuationWork,
} from '../../../packages/coordinator/src/backups/evacuation/check-hosts.ts'
import { enableInspections, type InspectedCoordinator } from './inspecting-host.ts'

/**
 * Lets a server tell a run that its leaving hosts have no claims. A test that has enabled inspections gives
 * its own answers, and runs the volume task itself.
 */
export const answerEvacuationCheck = async (coordinator: InspectedCoordinator, id: HostId): Promise<void> => {
  const { context, hub } = coordinator
  const session = hub.session(id)
  const cluster = context.state.clusters.values().find(({ resolved }) => resolved.roles[id] === 'server')
  if (session === undefined || cluster === undefined) return
  const { send, hello } = session
  if (hello.takes?.includes('cluster.inspect') || !awaitsEvacuationCheck(context.state, cluster.name)) return
  enableInspections(coordinator, id, (topic) =>
    topic === 'claims' ? { claims: [], hasMore: false, hasStopped: false } : new Error('not simulated'),
  )
  await evacuationWork({ context, cluster, signal: new AbortController().signal })?.()
  Object.assign(session, { send, hello })
}
