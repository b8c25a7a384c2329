import type { PlannerInput } from '@drover/protocol'
import { isReachable } from './freshness.ts'
import { isLeaving, type Member, membersOf } from './members.ts'
import { isOfflinePastGrace } from './membership.ts'
import { hasStartOrder } from './orders-in-flight.ts'

/** If no server is reachable either, the fault may be on the coordinator's side. */
const isAnyServerReachable = (input: PlannerInput): boolean =>
  membersOf(input, 'server').some((server) => isReachable(input, server))

/**
 * True for a joined agent that has been offline for a while, so a run continues without it. An agent that
 * went offline while k3s was starting is waited for, because the start may be the cause and would hit the
 * next host too.
 */
export const isSkippableOfflineAgent = (input: PlannerInput, member: Member): boolean => {
  const { id, role, clone, own } = member
  const hasJoined = own.k3s?.wasActive === true && own.k3s.incarnation === input.settled.incarnation
  return (
    role === 'agent' &&
    hasJoined &&
    clone !== true &&
    isOfflinePastGrace(input, member) &&
    !isLeaving(input, id) &&
    !hasStartOrder(input, id) &&
    isAnyServerReachable(input)
  )
}
