import { type Finding, createMessage, type TaskResponse, type Time } from '@drover/protocol'
import { POLICY_TASKS } from '../state/tasks.ts'
import type { FleetState } from '../state/fleet-state.ts'

/** Failures shorter than this aren't reported in `drover status`. */
const MIN_FAILURE_MS = 300_000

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

/**
 * Reports each background task that keeps failing. Policy tasks are skipped, because their clusters get their
 * own findings.
 */
export const findFailingTasks = (state: FleetState, now: Time): Finding[] =>
  tasksView(state)
    .filter(({ name }) => !POLICY_TASKS.some((policy) => policy === name))
    .flatMap(({ name, failures }): Finding[] => {
      const failure = failures.find(({ since }) => now - since >= MIN_FAILURE_MS)
      if (failure === undefined) return []
      const message = failure.cluster === null ? failure.message : `${failure.cluster}: ${failure.message}`
      return [{ level: 'asks', said: createMessage('finding.task-failing', { id: name, message }), on: [] }]
    })
