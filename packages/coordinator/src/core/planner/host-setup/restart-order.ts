import { compareVersions, type PlannerInput } from '@drover/protocol'
import { certificateRotation } from '../desired-state/rotated-certificates.ts'
import { type Member, remainingMembersOf } from '../cluster-state/members.ts'
import { hasDesiredConfig } from '../desired-state/host-status.ts'
import { hasOutdatedSharedSettings, needsRestart } from '../actions/start-action.ts'

/** True if the agent is about to run a newer k3s version than the server. */
const isOlder = (server: Member, agent: Member): boolean => {
  const [runs, next] = [server.own.k3s?.runs, agent.own.binary?.version]
  return runs !== undefined && next !== undefined && compareVersions(next, runs) > 0
}

/** True if a server isn't yet running with the settings that agents inherit from it. */
const isLagging = (input: PlannerInput, server: Member): boolean =>
  input.settled.shared !== undefined && (!hasDesiredConfig(input, server) || needsRestart(input, server))

/** Returns a server that must renew its certificates before the agent does, even if its k3s is still starting. */
const serverToRenewFirst = (input: PlannerInput, agent: Member): Member | undefined =>
  certificateRotation.isBehind(input, agent)
    ? remainingMembersOf(input, 'server').find((server) => certificateRotation.isBehind(input, server))
    : undefined

/**
 * Returns the server that must restart before an agent starts. A kubelet may not be newer than its API
 * servers, and settings that agents inherit must be active on the servers first.
 */
export const serverToRestartFirst = (input: PlannerInput, agent: Member): Member | undefined =>
  serverToRenewFirst(input, agent) ?? serverToUpdateFirst(input, agent)

const serverToUpdateFirst = (input: PlannerInput, agent: Member): Member | undefined => {
  const { k3s, binary } = agent.own
  const isSame = (k3s?.runs ?? binary?.version) === binary?.version
  if (k3s?.wasActive === true && isSame && !hasOutdatedSharedSettings(input, agent)) return undefined
  return remainingMembersOf(input, 'server')
    .filter(({ own }) => own.k3s?.wasActive === true)
    .find((server) => isOlder(server, agent) || isLagging(input, server))
}
