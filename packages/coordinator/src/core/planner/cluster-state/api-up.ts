import type { PlannerInput } from '@drover/protocol'
import { startedServers } from './join-order.ts'
import { isFactFresh, isReachable } from './freshness.ts'
import type { Member } from './members.ts'

/** True if a server's `/readyz` recently returned ok. */
export const isApiUp = (input: PlannerInput): boolean =>
  input.view.facts.api?.value === 'up' && isFactFresh(input.view.facts.api, input.now)

/**
 * Returns the server to use for cluster-wide steps: the first server, or the next started one if that is
 * unreachable.
 */
export const preferredServerOf = (input: PlannerInput, firstServer: Member): Member =>
  [firstServer, ...startedServers(input)].find((server) => isReachable(input, server)) ?? firstServer
