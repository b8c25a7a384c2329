import type { Action, Effect, Plan, PlannerInput } from '@drover/protocol'
import { findUnapprovedEffects } from '../effects/compare-effects.ts'
import { approvedEffectsOf } from '../effects/derive-effects.ts'
import { effectsOfSteps } from '../effects/step-effects.ts'

/**
 * Returns the harm that a round would do beyond its approval. An approved step can do more than it would have
 * when it was planned: a start may find another binary, and a deletion another volume.
 */
export const findUnapprovedRoundEffects = (
  input: PlannerInput,
  plan: Plan,
  actions: readonly Action[],
): readonly Effect[] => {
  // Steps with any other authority follow from an earlier approval, such as that of a host's replacement.
  const own = actions.filter(({ authority }) => authority === undefined || authority.kind === 'request')
  if (own.length === 0) return []
  const effects = effectsOfSteps(own, input)
  // The API goes away in the course of a deletion, and no claim can be created after that.
  const claims =
    input.claimsAtRisk?.isComplete === true && effects.some(({ kind }) => kind === 'wipe')
      ? input.claimsAtRisk.names.map((name): Effect => ({ kind: 'delete-volume', name }))
      : []
  return findUnapprovedEffects([...effects, ...claims], approvedEffectsOf(plan, input))
}
