import { formatMessage } from '@drover/protocol'
import { nextStepsOf } from '@drover/protocol/rollouts'
import { ensureFullStop, type Summary } from '@drover/protocol/summary'
import type { FleetState } from '../../fleet/state/fleet-state.ts'

/** Returns a cause for each stopped rollout. A channel for one cluster hears only of a stop at that cluster. */
export const rolloutAlertsOf = ({ rollouts }: FleetState, cluster: string | null): readonly Summary[] =>
  [...rollouts.values()].flatMap(({ id, state, message, items }) => {
    if (state !== 'stopped' || message === null || (cluster !== null && message.args['name'] !== cluster))
      return []
    const visible = items.filter(({ name }) => cluster === null || name === cluster)
    return {
      kind: 'finding',
      mark: 'ask',
      cluster,
      about: [`rollout ${id}`],
      sentence: ensureFullStop(`Drover needs attention: ${formatMessage(message)}`),
      lines: [...nextStepsOf({ id, message, items: visible })],
      to: null,
    }
  })
