import type { PlannerInput } from '@drover/protocol'
import { incarnationOf } from './host-state.ts'
import { type Member, remainingMembersOf } from './members.ts'
import { isBeingConfigured } from './orders-in-flight.ts'

/**
 * True if the first server's data has been replaced since this host last recorded its cluster. A move keeps
 * the revision, so it doesn't count while `resolved.move` shows that it was one.
 */
export const mustStopPods = (input: PlannerInput, member: Member): boolean => {
  const { seed, incarnation, move } = input.resolved
  const restored = Math.min(
    incarnationOf(input.view.hosts[seed]),
    move === undefined ? incarnation : incarnation - 1,
  )
  return member.own.claim?.cluster === input.spec.cluster && incarnationOf(member) < restored
}

/** True for a k3s agent that has yet to stop what ran before a restore. */
export const isPreRestoreAgent = (input: PlannerInput, member: Member): boolean =>
  member.role === 'agent' &&
  member.own.k3s?.role === 'agent' &&
  member.own.k3s.wasActive &&
  mustStopPods(input, member) &&
  !isBeingConfigured(input, member.id)

export const preRestoreAgentsOf = (input: PlannerInput): readonly Member[] =>
  remainingMembersOf(input, 'agent').filter((agent) => isPreRestoreAgent(input, agent))
