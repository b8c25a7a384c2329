import { formatMessage } from '@drover/protocol'
import { type RunEvent, transitionRun } from '../../../packages/coordinator/src/core/run/run.ts'
import { type PlannerHarness, logEvent, type HarnessCluster } from './harness.ts'

/**
 * Applies an event to the state machine of a cluster's plan execution (run). Logs the new state unless it is
 * `running` or `waiting`.
 */
export const applyRunEvent = (harness: PlannerHarness, cluster: HarnessCluster, event: RunEvent): void => {
  if (cluster.run === null) return
  const before = cluster.run.state.kind
  cluster.run = transitionRun(cluster.run, event)
  const { state } = cluster.run
  if (state.kind === before || state.kind === 'running' || state.kind === 'waiting') return
  logEvent(
    harness,
    `${cluster.name}: run ${state.kind}${'said' in state ? `: ${formatMessage(state.said)}` : ''}`,
  )
}
