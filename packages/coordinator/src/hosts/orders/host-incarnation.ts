import type { Action, HostId } from '@drover/protocol'
import { deletionRequestOf } from '../../core/planner/requests.ts'
import type { NamedClusterConfig } from './token-holders.ts'
import { approvedRequestsOf } from '../../fleet/state/queries.ts'
import type { FleetState } from '../../fleet/state/fleet-state.ts'

/**
 * Returns a cluster's restore counter (incarnation) as a host reports it, or 0 if the host isn't in that
 * cluster. It is higher than the database's if a snapshot was restored after the database backup was made.
 */
export const reportedIncarnationOf = ({ hosts }: FleetState, cluster: string, host: HostId): number => {
  const claim = hosts.get(host)?.facts?.value.facts.claim
  return claim?.cluster === cluster ? claim.incarnation : 0
}

/**
 * Returns the restore counter (incarnation) to send to a host with a step. For an approved cluster deletion
 * or a poweroff it is raised to the host's own, so that the host doesn't refuse the step.
 */
export const orderIncarnation = (
  state: FleetState,
  { name, resolved }: NamedClusterConfig,
  { host, kind, params }: Action,
): number => {
  const requests = approvedRequestsOf(state, name)
  const suitsAnyData =
    deletionRequestOf({ requests }) !== undefined || (kind === 'host.reboot' && params.powerOff === true)
  return Math.max(resolved.incarnation, suitsAnyData ? reportedIncarnationOf(state, name, host) : 0)
}
