import { type Finding, say, type TaskShown, type Time } from '@drover/protocol'
import { POLICY_TASKS } from '../world/tasks.ts'
import type { World } from '../world/world.ts'

/** Failures shorter than this aren't reported in `drover status`. */
const LASTING_MS = 300_000

/** Lists the background tasks with their last run and errors. */
export const showTasks = ({ tasks }: World): TaskShown[] =>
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
export const findFailingTasks = (world: World, now: Time): Finding[] =>
  showTasks(world)
    .filter(({ name }) => !POLICY_TASKS.some((policy) => policy === name))
    .flatMap(({ name, failures }): Finding[] => {
      const failure = failures.find(({ since }) => now - since >= LASTING_MS)
      if (failure === undefined) return []
      const message = failure.cluster === null ? failure.message : `${failure.cluster}: ${failure.message}`
      return [{ level: 'asks', said: say('finding.task-failing', { id: name, message }), on: [] }]
    })
