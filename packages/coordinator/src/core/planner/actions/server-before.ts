import { compareVersions, type PlanInput } from '@drover/protocol'
import { certificates } from '../rotations/certificates.ts'
import { type Member, stayersOf } from '../servers/members.ts'
import { hasConfig } from './prepared.ts'
import { isBehindServers, needsRestart } from './start-action.ts'

/** True if the agent is about to run a newer k3s version than the server. */
const isOlder = (server: Member, agent: Member): boolean => {
  const [runs, next] = [server.own.k3s?.runs, agent.own.binary?.version]
  return runs !== undefined && next !== undefined && compareVersions(next, runs) > 0
}

/** True if a server isn't yet running with the settings that agents inherit from it. */
const isLagging = (input: PlanInput, server: Member): boolean =>
  input.settled.shared !== undefined && (!hasConfig(input, server) || needsRestart(input, server))

/**
 * Returns a server that must renew its certificates before the agent does, even if its k3s is still starting.
 */
const renewsBefore = (input: PlanInput, agent: Member): Member | undefined =>
  certificates.isBehind(input, agent)
    ? stayersOf(input, 'server').find((server) => certificates.isBehind(input, server))
    : undefined

/**
 * Returns the server that must restart before an agent starts. A kubelet may not be newer than its API
 * servers, and settings that agents inherit must be active on the servers first.
 */
export const serverBefore = (input: PlanInput, agent: Member): Member | undefined =>
  renewsBefore(input, agent) ?? changesBefore(input, agent)

const changesBefore = (input: PlanInput, agent: Member): Member | undefined => {
  const { k3s, binary } = agent.own
  const isSame = (k3s?.runs ?? binary?.version) === binary?.version
  if (k3s?.wasActive === true && isSame && !isBehindServers(input, agent)) return undefined
  return stayersOf(input, 'server')
    .filter(({ own }) => own.k3s?.wasActive === true)
    .find((server) => isOlder(server, agent) || isLagging(input, server))
}
