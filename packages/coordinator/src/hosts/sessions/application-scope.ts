import type { HostId } from '@drover/protocol'
import { exclusionsOf } from '../../core/health/application-problems.ts'
import { takesMessage } from '../../fleet/hub/agent-floor.ts'
import type { HubSession } from '../../fleet/hub/index.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'
import { clusterOfHost } from '../../fleet/state/queries.ts'

/**
 * Returns a function that sends a server its spec's exclusions, once in each session and after each change.
 * The server needs that before it cuts its list of problems.
 */
export const createScopeSender = () => {
  const sent = new WeakMap<HubSession, string>()
  return (state: FleetState, session: HubSession): void => {
    const id = session.nodeId as HostId
    const cluster = clusterOfHost(state, id)
    if (cluster?.resolved.roles[id] !== 'server' || !takesMessage(session, 'applications.watch')) return
    const exclude = exclusionsOf(cluster.spec)
    if (sent.get(session) === exclude.join()) return
    sent.set(session, exclude.join())
    session.send('applications.watch', { exclude: [...exclude] }).catch(() => sent.delete(session))
  }
}
