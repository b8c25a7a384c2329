import type { Action, PlannerInput } from '@drover/protocol'
import { availableServersOf } from '../cluster-state/servers.ts'
import { type Member, stayingMembersOf } from '../cluster-state/members.ts'
import { hasPendingVersionChange } from '../cluster-state/host-state.ts'
import { drainOrderOf } from '../cluster-state/orders-in-flight.ts'
import { takesPodsOf } from './takes-pods.ts'
import { temporaryDrainAction, undoDrainAction } from '../actions/node-actions.ts'

/**
 * Picks the server that runs kubectl: the first server or another one, and the host itself only as a last
 * resort.
 */
export const kubectlServerFor = (input: PlannerInput, member: Member): Member | undefined => {
  const available = availableServersOf(input)
  const others = available.filter(({ id }) => id !== member.id)
  return others.find(({ id }) => id === input.resolved.seed) ?? others[0] ?? available[0]
}

/** Evicted pods need another Node that is Ready and not cordoned. */
const hasOtherReadyNode = (input: PlannerInput, member: Member): boolean =>
  stayingMembersOf(input).some(
    (other) => other.external.node === 'ready' && takesPodsOf(input, member, other),
  )

/** A cordoned Node is skipped, because it is already drained or a user has dealt with it. */
const needsDrain = (input: PlannerInput, member: Member): boolean =>
  input.spec.upgrade?.drain === true &&
  input.upkeepHosts === undefined &&
  hasPendingVersionChange(member) &&
  member.own.k3s?.state === 'active' &&
  member.external.node === 'ready' &&
  hasOtherReadyNode(input, member)

/**
 * Returns the action that drains a host before its upgrade, if the spec asks for it. Null if no drain is
 * needed or possible.
 */
export const drainBeforeUpgradeAction = (input: PlannerInput, member: Member): Action | null => {
  const begun = drainOrderOf(input, member.id)
  const isDue = begun !== undefined || needsDrain(input, member)
  const by = begun?.host ?? kubectlServerFor(input, member)?.id
  if (by === undefined || !isDue) return null
  return temporaryDrainAction(input, member, { by, why: 'why.drain.upgrade' })
}

/** Returns the action that uncordons a host, or null if no server is available. */
export const uncordonAction = (input: PlannerInput, member: Member): Action | null => {
  const by = kubectlServerFor(input, member)
  return by === undefined ? null : undoDrainAction(input, member, { by: by.id, why: 'why.uncordon' })
}
