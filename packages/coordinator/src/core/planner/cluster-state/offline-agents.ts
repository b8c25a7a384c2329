import type { PlannerInput } from '@drover/protocol'
import { isReachable } from './freshness.ts'
import { isLeaving, type Member, membersOf } from './members.ts'
import { isOfflinePastGrace } from './membership.ts'
import { hasStartOrder } from './orders-in-flight.ts'

/**
 * Offline agents are skipped only if some server is reachable. If none is, the fault may be on the
 * coordinator's side.
 */
const isAnyServerReachable = (input: PlannerInput): boolean =>
  membersOf(input, 'server').some((server) => isReachable(input, server))

/**
 * True for a joined k3s agent that has been offline long enough for the plan to continue without it. False if
 * it went offline while k3s was starting, because the start may be the cause and could take down the next
 * host too.
 */
export const isSkippableOfflineAgent = (input: PlannerInput, member: Member): boolean => {
  const { id, role, clone, own } = member
  return (
    role === 'agent' &&
    own.k3s?.wasActive === true &&
    clone !== true &&
    isOfflinePastGrace(input, member) &&
    !isLeaving(input, id) &&
    !hasStartOrder(input, id) &&
    isAnyServerReachable(input)
  )
}
