// Skips the tests that follow a failed test in the same top-level `describe`. They share hosts and build on
// each other, so they would also fail, slowly and for misleading reasons.
import { beforeEach, type RunnerTask } from 'vitest'

const skipLaterSiblings = (task: RunnerTask): void => {
  if (task.suite === undefined) return
  const { tasks } = task.suite
  for (const later of tasks.slice(tasks.indexOf(task) + 1)) skip(later)
  skipLaterSiblings(task.suite)
}

const skip = (task: RunnerTask): void => {
  task.mode = 'skip'
  if (task.type === 'suite') task.tasks.forEach(skip)
}

beforeEach(({ task, onTestFailed }) => onTestFailed(() => skipLaterSiblings(task)))
