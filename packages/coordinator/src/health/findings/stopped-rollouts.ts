import { createMessage, type Finding } from '@drover/protocol'
import type { FleetState } from '../../fleet/state/fleet-state.ts'

/** Warns of each stopped rollout. Its clusters may all be healthy, while most of them still lack the change. */
export const findStoppedRollouts = ({ rollouts }: FleetState): Finding[] =>
  [...rollouts.values()]
    .filter(({ state }) => state === 'stopped')
    .map(({ id }) => ({ level: 'asks', said: createMessage('finding.rollout-stopped', { id }), on: [] }))
