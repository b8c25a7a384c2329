import type { PlanInput } from '@drover/protocol'
import { startedServers } from './in-turn.ts'
import { isFresh, isReachable } from './facts.ts'
import type { Member } from './members.ts'

/** True if a server's `/readyz` recently returned ok. */
export const isApiUp = (input: PlanInput): boolean =>
  input.view.facts.api?.value === 'up' && isFresh(input.view.facts.api, input.now)

/**
 * Returns the server to use for cluster-wide steps: the first server, or the next started one if that is
 * unreachable.
 */
export const speakerOf = (input: PlanInput, seed: Member): Member =>
  [seed, ...startedServers(input)].find((server) => isReachable(input, server)) ?? seed
