import type { TaskResponse } from '@drover/protocol'
import type { FleetState } from '../../fleet/state/fleet-state.ts'

/** Lists the background tasks with their last run and errors. */
export const tasksView = ({ tasks }: FleetState): TaskResponse[] =>
  [...tasks].map(([name, { summary, everyMs, state, lastRun, lastError, failures }]) => ({
    name,
    summary,
    everyMs,
    state,
    lastRun,
    lastError,
    failures: [...failures].map(([cluster, failure]) => ({ cluster, ...failure })),
  }))
