import {
  type Action,
  createMessage,
  type Finding,
  type HostId,
  type InFlightOrder,
  type PlannerInput,
} from '@drover/protocol'
import { isOfflinePastGrace, membershipOf } from '../cluster-state/membership.ts'
import { hostNameOf } from '../cluster-state/name-of.ts'
import { finding } from '../finding.ts'
import { deletionRequestOf } from '../requests.ts'

/**
 * True if a step in flight can no longer affect quorum: the server that it adds already votes, or isn't a
 * member and has been offline for a while. This deliberately repeats the planner's own logic, so that a
 * mistake there is caught here.
 */
const isHarmless = (input: PlannerInput, { kind, change, class: stepClass }: InFlightOrder): boolean => {
  const host = change === null ? undefined : input.view.hosts[change]
  if (stepClass !== 'membership' || change === null || host === undefined) return false
  const membership = membershipOf(input, change)
  if (membership === 'none') return host.external.listed === 'none' && isOfflinePastGrace(input, host)
  return membership === 'voter' && !takesVoteAway(kind, host.own.k3s?.wasActive === true)
}

const takesVoteAway = (kind: InFlightOrder['kind'], hasRun: boolean): boolean =>
  kind === 'etcd.remove' || kind === 'node.delete' || (kind === 'k3s.start' && hasRun)

/** Checks that at most one server changes at a time, counting steps in flight. A cluster deletion is exempt. */
export const checkOneServerChange = (input: PlannerInput, actions: readonly Action[]): readonly Finding[] => {
  const serversOf = (steps: readonly Pick<Action, 'change'>[]): readonly HostId[] =>
    steps.flatMap(({ change }) =>
      change !== null && input.settled.roles[change] === 'server' ? [change] : [],
    )
  const begun = serversOf(actions)
  // Check only when a new action changes a server. Steps already sent aren't compared with each other, so a
  // member that briefly stops voting during the next join causes no finding.
  if (begun.length === 0 || deletionRequestOf(input) !== undefined) return []
  const inFlight = serversOf(input.open.filter((order) => !isHarmless(input, order))).slice(0, 1)
  const [a, b] = new Set([...inFlight, ...begun])
  if (a === undefined || b === undefined) return []
  const names = { a: hostNameOf(input, a), b: hostNameOf(input, b) }
  return [finding('fatal', createMessage('finding.two-changes', names), [a, b])]
}
