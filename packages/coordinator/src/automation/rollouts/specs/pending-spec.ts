import { type ClusterSpec, createMessage, type Finding } from '@drover/protocol'
import { finding } from '../../../core/planner/finding.ts'
import { isWaitingForTurn } from '../../../core/rollouts/rollout.ts'
import type { FleetState } from '../../../fleet/state/fleet-state.ts'
import { openSpecRollouts } from './draft.ts'
import { specDigestOf, specParamsOf } from './params.ts'

/**
 * Warns a user who applies the spec that a cluster already has, while a rollout is about to give it another.
 * Only a changed spec would take the cluster out of that rollout.
 */
export const findPendingSpecs = (state: FleetState, spec: ClusterSpec): readonly Finding[] =>
  openSpecRollouts(state).flatMap(({ id, items }) => {
    const item = items.find((one) => one.name === spec.cluster && isWaitingForTurn(one))
    if (item === undefined) return []
    const { base, target } = specParamsOf(item)
    return base === specDigestOf(spec) && base !== target
      ? [finding('asks', createMessage('finding.rollout-pending', { id, cluster: spec.cluster }))]
      : []
  })
